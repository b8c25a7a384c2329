import { randomBytes } from 'node:crypto'
import { toBase32 } from '@drover/protocol/node'

/** A fresh id: `<prefix>-` and 16 base32 characters (80 random bits). */
export const newId = (prefix: 'run' | 'ord' | 'req' | 'fc' | 'ro'): string =>
  `${prefix}-${toBase32(randomBytes(10))}`

/** The UID of a new cluster. It begins with the name, because it may become the name of its backup folder. */
export const newClusterUid = (name: string): string => `${name}.${toBase32(randomBytes(10))}`
