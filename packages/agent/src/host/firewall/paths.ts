import { FIREWALL_LAYOUT } from '@drover/protocol'
import { absolutePath } from '../path.ts'

/** The firewall's file paths, as AbsolutePath values. */
export const FIREWALL_PATHS = {
  folder: absolutePath(FIREWALL_LAYOUT.folder),
  active: absolutePath(FIREWALL_LAYOUT.active),
  replaced: absolutePath(FIREWALL_LAYOUT.replaced),
  unitFile: absolutePath(FIREWALL_LAYOUT.unitFile),
  revert: absolutePath(FIREWALL_LAYOUT.revert),
  /**
   * A temporary file for passing a transaction to nft. Standard input won't do, because it is a socket here
   * and nft can't read from one.
   */
  transaction: absolutePath(FIREWALL_LAYOUT.transaction),
} as const
