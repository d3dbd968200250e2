/**
 * The view builder and display name for each kind of client.
 *
 * @module
 */
import type { ViewKind } from "./client_views.ts";
import { dubboRecipe } from "./dubbo/recipe.ts";
import { envoyRecipe } from "./envoy/envoy_recipe.ts";
import { grpcRecipe } from "./grpc/recipe.ts";
import { type Maker, makerOf } from "./view_maker.ts";

/** Plural display names for use in messages. */
export const CLIENT_NAMES: Readonly<Record<ViewKind, string>> = {
  envoy: "Envoys",
  grpc: "gRPC clients",
  dubbo: "Dubbo applications",
};

/** Creates a view builder for each kind of client. */
export const VIEW_MAKERS: Readonly<Record<ViewKind, () => Maker>> = {
  envoy: () => makerOf(envoyRecipe),
  grpc: () => makerOf(grpcRecipe),
  dubbo: () => makerOf(dubboRecipe),
};
