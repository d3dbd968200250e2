/** Builds gRPC reflection responses: the list of services and their .proto file descriptors. */
import type { DescribedFile, ProtoFiles } from "../../../base/wire/proto_files.ts";
import type {
  ServerReflectionRequest,
  ServerReflectionResponse,
} from "../../../base/wire/grpc_messages.ts";
import { STATUS_CODES, type StatusName } from "./push_stream.ts";

export interface ReflectionOptions {
  readonly files: ProtoFiles;
  /** Returns the fully qualified names of the services. */
  readonly services: () => readonly string[];
}

/** Maximum number of characters of a name to quote in an error. */
const MAX_QUOTED_LENGTH = 200;

type Answer = Omit<ServerReflectionResponse, "validHost" | "originalRequest">;

/** Answers the requests of one stream. Each dependency is sent only once, as clients expect. */
export class ReflectionResponder {
  readonly #options: ReflectionOptions;
  readonly #sent = new Set<string>();

  constructor(options: ReflectionOptions) {
    this.#options = options;
  }

  answer(request: ServerReflectionRequest): ServerReflectionResponse {
    return { validHost: request.host, originalRequest: request, ...this.#answer(request) };
  }

  #answer(request: ServerReflectionRequest): Answer {
    const { files, services } = this.#options;
    if (request.listServices !== undefined) {
      return { listServicesResponse: { service: services().map((name) => ({ name })) } };
    }
    if (request.fileByFilename !== undefined) {
      return this.#fileResponse(files.file(request.fileByFilename), "file", request.fileByFilename);
    }
    if (request.fileContainingSymbol !== undefined) {
      const symbol = request.fileContainingSymbol;
      return this.#fileResponse(files.defining(symbol), "symbol", symbol);
    }
    const { allExtensionNumbersOfType: type, fileContainingExtension: extension } = request;
    if (type !== undefined) {
      if (!files.isMessage(type)) return notFound("message", type);
      return { allExtensionNumbersResponse: { baseTypeName: type, extensionNumber: [] } };
    }
    if (extension !== undefined) {
      const { containingType, extensionNumber } = extension;
      return notFound("extension", `${containingType} ${extensionNumber}`);
    }
    return failed("INVALID_ARGUMENT", "unsupported reflection request");
  }

  #fileResponse(file: DescribedFile | undefined, kind: string, name: string): Answer {
    if (file === undefined) return notFound(kind, name);
    // Always send the requested file, but only those imports that have not been sent yet.
    this.#sent.delete(file.path);
    return { fileDescriptorResponse: { fileDescriptorProto: this.#unsent(file) } };
  }

  /**
   * Returns a file and its transitive imports, skipping those already sent. A file precedes its
   * imports.
   */
  #unsent(file: DescribedFile): Uint8Array[] {
    if (this.#sent.has(file.path)) return [];
    this.#sent.add(file.path);
    const imported = file.dependencies.flatMap((path) =>
      this.#unsent(this.#options.files.file(path)!)
    );
    return [file.bytes, ...imported];
  }
}

function notFound(kind: string, name: string): Answer {
  return failed("NOT_FOUND", `${kind} ${name.slice(0, MAX_QUOTED_LENGTH)} not found`);
}

function failed(code: StatusName, message: string): Answer {
  return { errorResponse: { errorCode: STATUS_CODES[code], errorMessage: message } };
}
