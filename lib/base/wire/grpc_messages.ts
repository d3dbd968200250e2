/** Types and codecs for the gRPC health and reflection services. */
import { codecOf, type MessageCodec } from "./message_codec.ts";
import type { StringMap } from "../../../proto/google_messages.ts";

/** `grpc.health.v1.HealthCheckRequest`. */
export interface HealthCheckRequest {
  /** A full service name, or empty for the whole server. */
  readonly service: string;
}

/** `grpc.health.v1.HealthCheckResponse.ServingStatus`. */
export type ServingStatus = "UNKNOWN" | "SERVING" | "NOT_SERVING" | "SERVICE_UNKNOWN";

/** `grpc.health.v1.HealthCheckResponse`. */
export interface HealthCheckResponse {
  readonly status: ServingStatus;
}

/** `grpc.health.v1.HealthListResponse`. */
export interface HealthListResponse {
  readonly statuses: StringMap<HealthCheckResponse>;
}

/** `ServerReflectionRequest` of `grpc.reflection.v1` and `v1alpha`. One optional field is set. */
export interface ServerReflectionRequest {
  readonly host: string;
  readonly fileByFilename?: string;
  readonly fileContainingSymbol?: string;
  readonly fileContainingExtension?: {
    readonly containingType: string;
    readonly extensionNumber: number;
  };
  readonly allExtensionNumbersOfType?: string;
  readonly listServices?: string;
}

/** The response of `grpc.reflection.v1` and `v1alpha`. One of the last four fields is set. */
export interface ServerReflectionResponse {
  readonly validHost: string;
  readonly originalRequest?: ServerReflectionRequest;
  readonly fileDescriptorResponse?: { readonly fileDescriptorProto: readonly Uint8Array[] };
  readonly allExtensionNumbersResponse?: {
    readonly baseTypeName: string;
    readonly extensionNumber: readonly number[];
  };
  readonly listServicesResponse?: { readonly service: readonly { readonly name: string }[] };
  readonly errorResponse?: { readonly errorCode: number; readonly errorMessage: string };
}

/** The supported reflection API versions. Their messages are identical. */
export const REFLECTION_VERSIONS = ["v1", "v1alpha"] as const;

export type ReflectionVersion = typeof REFLECTION_VERSIONS[number];

export const healthCheckRequestCodec: MessageCodec<HealthCheckRequest> = codecOf(
  "grpc.health.v1.HealthCheckRequest",
);
export const healthCheckResponseCodec: MessageCodec<HealthCheckResponse> = codecOf(
  "grpc.health.v1.HealthCheckResponse",
);
export const healthListResponseCodec: MessageCodec<HealthListResponse> = codecOf(
  "grpc.health.v1.HealthListResponse",
);

export function reflectionRequestCodec(
  version: ReflectionVersion,
): MessageCodec<ServerReflectionRequest> {
  return codecOf(`grpc.reflection.${version}.ServerReflectionRequest`);
}

export function reflectionResponseCodec(
  version: ReflectionVersion,
): MessageCodec<ServerReflectionResponse> {
  return codecOf(`grpc.reflection.${version}.ServerReflectionResponse`);
}
