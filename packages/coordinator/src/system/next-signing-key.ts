// A new signing key is first `staged`. Once a backup that contains the key has left the machine, the key
// becomes `next`, and the coordinator activates it at its next start. Backups store the key as `next`, so a
// recovered coordinator signs with it too.
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { generateSigningPair, writeFileDurably } from '@drover/protocol/node'
import { type DataDir, read32ByteKey, readKeys, replaceSigningKey } from './data-dir.ts'

/** Returns the text of the staged key, which is waiting to be backed up, or null if there is none. */
export const readStagedSigningKey = ({ stagedSigning }: DataDir): string | null =>
  existsSync(stagedSigning) ? readFileSync(stagedSigning, 'utf8') : null

/** Creates a new signing key, which replaces any other that isn't active yet. Returns its text. */
export const stageSigningKey = (home: DataDir): string => {
  const key = generateSigningPair().secret.toHex()
  writeFileDurably(home.stagedSigning, key)
  return key
}

/** Lets the next start activate the staged key, unless another one has been staged meanwhile. */
export const releaseStagedSigningKey = (home: DataDir, key: string): void => {
  writeFileDurably(home.nextSigning, key)
  if (readStagedSigningKey(home) === key) rmSync(home.stagedSigning)
}

/**
 * Activates the next signing key, if there is one. It is safe to interrupt. `epoch` is the epoch of the
 * current coordinator start.
 */
export const activateNextSigningKey = async (home: DataDir, epoch: number): Promise<void> => {
  if (!existsSync(home.nextSigning) || existsSync(home.stagedSigning)) return
  const seed = read32ByteKey(home.nextSigning)
  if (!Buffer.from(seed).equals(read32ByteKey(home.signing)))
    replaceSigningKey(home, await readKeys(home), { seed, serial: epoch })
  rmSync(home.nextSigning)
}
