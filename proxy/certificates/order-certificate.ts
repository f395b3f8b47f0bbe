/** Orders one certificate from an authority that speaks ACME (RFC 8555), with a challenge over HTTP. */
import type acme from "acme-client";
import type { IssuedCertificate } from "../../shared/tls/issued-identity.ts";
import type { AccountKey } from "./account-key.ts";
import { callAuthority, withAccess, type AuthorityAccess } from "./authority-calls.ts";

export interface CertificateOrder extends AuthorityAccess {
  readonly name: string;
  readonly email: string;
  readonly directory: string;
  readonly account: AccountKey;
  /** Returns whether the certificate is still needed, once the authority has told its time. */
  readonly isNeeded: () => boolean;
}

/** The library asks at growing intervals whether the authority has come to a result, some two minutes in all. */
const POLLS = { backoffAttempts: 20, backoffMin: 500, backoffMax: 8000 };
const HTTP = "http-01";

/**
 * Loads the library. A proxy sends no beats meanwhile, and another one would take its floating addresses. So a proxy with
 * an authority calls this at its start, before it holds any.
 */
export const prepareOrders = (): Promise<typeof acme> => import("acme-client").then((library) => library.default);

/**
 * Returns `null` if no certificate is needed by the authority's time. The proxies must answer its challenges meanwhile.
 * @throws {Unreachable} if the authority could not be asked
 * @throws {Error} with the sentence of the authority if it refused
 */
export function orderCertificate(order: CertificateOrder): Promise<IssuedCertificate | null> {
  return withAccess(order, () => complete(order));
}

async function complete({
  name,
  email,
  directory,
  account,
  isNeeded,
}: CertificateOrder): Promise<IssuedCertificate | null> {
  const { axios, Client, crypto } = await prepareOrders();
  axios.defaults.adapter = callAuthority as unknown as NonNullable<typeof axios.defaults.adapter>;
  const client = new Client({ directoryUrl: directory, accountKey: account.key, ...POLLS });
  await client.getTermsOfServiceUrl();
  if (!isNeeded()) return null;
  await client.createAccount({ termsOfServiceAgreed: true, contact: [`mailto:${email}`] });
  const order = await client.createOrder({ identifiers: [{ type: "dns", value: name }] });
  for (const { status, challenges } of await client.getAuthorizations(order)) {
    if (status === "valid") continue;
    const challenge = challenges.find(({ type }) => type === HTTP);
    if (challenge === undefined) throw new Error("the authority offers no challenge over HTTP for this name");
    await client.waitForValidStatus(await client.completeChallenge(challenge));
  }
  const [key, request] = await crypto.createCsr({ altNames: [name] }, await crypto.createPrivateEcdsaKey());
  const cert = await client.getCertificate(await client.finalizeOrder(order, request));
  return { name, cert, key: key.toString() };
}
