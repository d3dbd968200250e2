// timing: heavy
/** Moves hosts between services, and services between sites, while a sidecar has callers. */
import { testRoutes } from "./providers/route_tests.ts";
import { MOVE_ROUTES } from "./providers/routes.ts";
import { HOSTS } from "./recipes/machine.ts";

testRoutes("moves", MOVE_ROUTES, HOSTS);
