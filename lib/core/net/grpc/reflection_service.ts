/** Implements `grpc.reflection.v1.ServerReflection` and `v1alpha`, for tools such as grpcurl. */
import { ProtoFiles } from "../../../base/wire/proto_files.ts";
import {
  REFLECTION_VERSIONS,
  reflectionRequestCodec,
  reflectionResponseCodec,
  type ReflectionVersion,
} from "../../../base/wire/grpc_messages.ts";
import { requestResponseHandler } from "./request_response.ts";
import type { EndStatus } from "./push_stream.ts";
import { ReflectionResponder } from "./reflection_responder.ts";
import type { Sender } from "./sender.ts";
import type { PushServer } from "./server.ts";
import { readRequest, serviceNames } from "./service_helpers.ts";

/** Maximum request size in bytes. A request holds only a name or two. */
const MAX_REQUEST_SIZE = 10_000;

/** Adds both versions of the reflection service to a server. */
export function addReflection(server: PushServer, sender: Sender): void {
  const options = { files: new ProtoFiles(), services: () => serviceNames(server) };
  for (const version of REFLECTION_VERSIONS) {
    const path = `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`;
    server.addHandler(path, () => {
      const answer = withCodecs(version, new ReflectionResponder(options));
      return requestResponseHandler({ sender, answer, maxRequestBytes: MAX_REQUEST_SIZE });
    });
  }
}

function withCodecs(
  version: ReflectionVersion,
  responder: ReflectionResponder,
): (request: Uint8Array) => Uint8Array | EndStatus {
  const requests = reflectionRequestCodec(version);
  const responses = reflectionResponseCodec(version);
  return (bytes) => {
    const request = readRequest(bytes, requests);
    return "refused" in request
      ? request.refused
      : responses.encode(responder.answer(request.read));
  };
}
