/** The view builder and display name for each kind of client. */
import type { ViewKind } from "./client_views.ts";
import { dubboTranslator } from "./dubbo/translator.ts";
import { envoyEndpointsTranslator, envoyTranslator } from "./envoy/translator.ts";
import { grpcEndpointsTranslator, grpcTranslator } from "./grpc/translator.ts";
import { createViewBuilder, type ViewBuilder } from "./view_builder.ts";

/** Plural display names for use in messages. */
export const CLIENT_NAMES: Readonly<Record<ViewKind, string>> = {
  envoy: "Envoys",
  grpc: "gRPC clients",
  dubbo: "Dubbo applications",
};

/** Creates a view builder for each kind of client. */
export const VIEW_BUILDERS: Readonly<Record<ViewKind, (endpointsOnly?: boolean) => ViewBuilder>> = {
  envoy: (endpointsOnly) =>
    endpointsOnly
      ? createViewBuilder(envoyEndpointsTranslator)
      : createViewBuilder(envoyTranslator),
  grpc: (endpointsOnly) =>
    endpointsOnly ? createViewBuilder(grpcEndpointsTranslator) : createViewBuilder(grpcTranslator),
  // A Dubbo application always requests its listener and routes too.
  dubbo: () => createViewBuilder(dubboTranslator),
};
