import type { Ms, Time } from '@drover/protocol'

/** The FNV-1a hash. It spreads values evenly and isn't cryptographic. */
const fnv1a = (text: string): number => {
  let hash = 0x811c9dc5
  for (const character of text) hash = Math.imul(hash ^ (character.codePointAt(0) ?? 0), 0x01000193) >>> 0
  return hash
}

/** Returns a scheduled job's deterministic delay in ms, which is less than `jitterS` seconds. */
export const jobJitterMs = (
  job: { readonly host: string; readonly name: string; readonly at: Time },
  jitterS: number,
): Ms => (jitterS === 0 ? 0 : fnv1a(`${job.host}/${job.name}/${String(job.at)}`) % (jitterS * 1000))
