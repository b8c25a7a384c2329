import { hkdfSync } from 'node:crypto'

const derive = (kek: Uint8Array, purpose: string): Buffer =>
  Buffer.from(hkdfSync('sha256', kek, new Uint8Array(), purpose, 32))

/** Returns the restic password of a cluster's volume backups, by the cluster's UID. */
export const repositoryPasswordOf = (kek: Uint8Array, uid: string): string =>
  derive(kek, `drover1 volume password ${uid}`).toString('hex')

/**
 * Derives the key that encrypts the records of volume backups. No host has this key, so no host can forge an
 * entry in the list of backups.
 */
export const recordKeyOf = (kek: Uint8Array, uid: string): Uint8Array =>
  derive(kek, `drover1 volume records ${uid}`)

export const artifactKeyOf = (kek: Uint8Array, sha256: string): Uint8Array =>
  derive(kek, `drover1 artifact ${sha256}`)
