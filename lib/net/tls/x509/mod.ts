/**
 * Certificate parsing and verification. Import it through `loadX509`.
 *
 * @module
 */
export {
  certificateNames,
  certificateSubject,
  isValidForRole as isFor,
  matchesHostname as namesHost,
} from "../identity.ts";
export { verifyChain } from "./verify_chain.ts";
