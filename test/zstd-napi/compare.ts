/** Compares both zstd implementations in turn, on the image of a database that compresses to about a half. */
import { randomBytes } from "node:crypto";
import { loadNativeZstd } from "../../shared/formats/checkpoint/native-zstd.ts";
import { nodeZstd } from "../../shared/formats/checkpoint/node-zstd.ts";
import type { Zstd } from "../../shared/formats/checkpoint/zstd.ts";
import { median } from "../../bench/proxy/summary.ts";

const ROUNDS = 5;
const PIECES = 128;
const PIECE_BYTES = 1024 * 1024;

const native = loadNativeZstd();
if (native === null) throw new Error("zstd-napi is not installed, or does not load");
const image = Array.from({ length: PIECES }, pieceOfRows);

const found = new Map<Zstd, { compress: number; inflate: number }[]>([
  [native, []],
  [nodeZstd, []],
]);
for (let round = 0; round < ROUNDS; round += 1) for (const [zstd, speeds] of found) speeds.push(await measure(zstd));
for (const [{ name }, speeds] of found) {
  const [compress, inflate] = (["compress", "inflate"] as const).map((what) =>
    median(speeds.map((speed) => speed[what])).toFixed(0),
  );
  process.stdout.write(`${name}: compresses ${compress} MiB/s, reads ${inflate} MiB/s\n`);
}

async function measure(zstd: Zstd): Promise<{ compress: number; inflate: number }> {
  const packed: Buffer[] = [];
  const beganMs = performance.now();
  for await (const piece of zstd.compress(image)) packed.push(piece);
  const packedMs = performance.now();
  let bytes = 0;
  for await (const piece of zstd.inflate(packed, PIECES * PIECE_BYTES)) bytes += piece.length;
  const perSecond = (ms: number): number => (bytes / 1024 / 1024 / ms) * 1000;
  return { compress: perSecond(packedMs - beganMs), inflate: perSecond(performance.now() - packedMs) };
}

/** Each row has a random key and a text that others have, too. */
function pieceOfRows(): Buffer {
  const rows: string[] = [];
  for (let bytes = 0; bytes < PIECE_BYTES;) {
    const row = `${randomBytes(60).toString("base64")} delivered to the customer at the door; paid in advance. `;
    rows.push(row);
    bytes += row.length;
  }
  return Buffer.from(rows.join("")).subarray(0, PIECE_BYTES);
}
