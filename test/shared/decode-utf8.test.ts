import { gzipSync } from "node:zlib";
import { expect, it } from "vitest";
import { decodeUtf8 } from "../../shared/decode-utf8.ts";

it("the decoder names the first byte that is not UTF-8, wherever it is in a long text", () => {
  for (const before of ["", "a\n", "\u00e4".repeat(5000), "\n\u20ac".repeat(3001), "\u{1f600}".repeat(1024)]) {
    const bytes = Buffer.from(before);
    for (const wrong of [[0xe4, 0x20], [0x80], [0xe2, 0x82], [0xc0, 0xaf], [0xff], [0xed, 0xa0, 0x80]]) {
      const text = Buffer.concat([bytes, Buffer.from(wrong), Buffer.from(" and \u20ac more".repeat(500))]);
      expect(() => decodeUtf8(text)).toThrow(
        `byte ${bytes.length + 1}, in line ${before.split("\n").length}, is 0x${wrong[0]?.toString(16)}`,
      );
    }
    expect(decodeUtf8(Buffer.from(`\ufeff${before}`))).toBe(before);
  }
});

it("the decoder says that compressed text looks compressed", () => {
  expect(() => decodeUtf8(gzipSync('{"n":1}'))).toThrow(/^it looks compressed with gzip: decompress it first$/);
});
