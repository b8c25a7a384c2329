import { hkdfSync } from 'node:crypto'

const derive = (kek: Uint8Array, purpose: string): Buffer =>
  Buffer.from(hkdfSync('sha256', kek, new Uint8Array(), purpose, 32))

/** Returns the restic password of a cluster's volume backups, by the cluster's UID. */
export const repositoryPasswordOf = (kek: Uint8Array, uid: string): string =>
  derive(kek, `drover1 volume password ${uid}`).toString('hex')

/** No host has this key, so none can make a backup appear in the list. */
export const recordKeyOf = (kek: Uint8Array, uid: string): Uint8Array =>
  derive(kek, `drover1 volume records ${uid}`)
