/**
 * A stub of `istio.v1.auth.IstioCertificateService` that signs nothing and tells the caller what to
 * configure instead.
 *
 * A Dubbo application calls it before opening a channel to its `xds://` registry, unless the
 * registry address has `secure=plaintext`, and logs the returned status.
 */
import { CallError, type PushServer } from "../../net/grpc/server.ts";

const CREATE_CERTIFICATE = "/istio.v1.auth.IstioCertificateService/CreateCertificate";

const ADVICE = "Pinnace does not sign certificates. A Dubbo application does not need one: add " +
  "`secure=plaintext` to its registry address, as in xds://HOST:PORT?secure=plaintext, where " +
  "HOST:PORT is a plaintext `listen` address of Pinnace. A client that needs a certificate must " +
  "request it from a CA: for a Dubbo application or an istio-agent, set CA_ADDR";

/** Registers the service. Every call fails with UNIMPLEMENTED and configuration advice. */
export function addCertificateService(server: PushServer): void {
  server.addUnary(
    CREATE_CERTIFICATE,
    () => Promise.reject(new CallError("UNIMPLEMENTED", ADVICE)),
    { listed: false },
  );
}
