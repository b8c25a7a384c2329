import { FIREWALL } from '@drover/protocol'
import { absolutePath } from '../path.ts'

/** The firewall's file paths, as AbsolutePath values. */
export const FIREWALL_AT = {
  folder: absolutePath(FIREWALL.folder),
  active: absolutePath(FIREWALL.active),
  replaced: absolutePath(FIREWALL.replaced),
  unitFile: absolutePath(FIREWALL.unitFile),
  state: absolutePath(FIREWALL.state),
  revert: absolutePath(FIREWALL.revert),
  /** A temporary file for passing a transaction to nft, which can't read it from a socket. */
  transaction: absolutePath('/run/drover/firewall-transaction.json'),
} as const
