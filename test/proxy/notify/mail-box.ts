/** A real mail server on this machine, which keeps what it takes. */
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { SMTPServer, type SMTPServerOptions } from "smtp-server";

export class MailBox {
  /** Whole mails, with their headers. */
  readonly mails: string[] = [];
  readonly #server: SMTPServer;

  private constructor(options: SMTPServerOptions) {
    this.#server = new SMTPServer({
      authOptional: true,
      allowInsecureAuth: true,
      logger: false,
      onAuth: ({ username }, _, ended) => ended(null, { user: username }),
      onData: (stream, _, taken) => {
        let text = "";
        stream.setEncoding("utf8");
        stream.on("data", (part: string) => (text += part));
        stream.on("end", () => {
          this.mails.push(text);
          taken();
        });
      },
      ...options,
    });
    // A client that is killed breaks its connection.
    this.#server.on("error", () => undefined);
  }

  static async open(options: SMTPServerOptions = {}, port = 0, host = "127.0.0.1"): Promise<MailBox> {
    const box = new MailBox(options);
    box.#server.listen(port, host);
    await once(box.#server.server, "listening");
    return box;
  }

  get port(): number {
    return (this.#server.server.address() as AddressInfo).port;
  }

  close(): Promise<void> {
    return new Promise((resolve) => this.#server.close(() => resolve()));
  }
}
