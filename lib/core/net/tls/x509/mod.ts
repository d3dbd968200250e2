/** Certificate parsing and verification. Import it through `loadX509`. */
export {
  certificateExpiry,
  certificateNames,
  certificateSubject,
  isValidForRole,
  matchesHostname,
} from "../identity.ts";
export { verifyChain } from "./verify_chain.ts";
