import { type Claim, ClaimSchema, type Order } from '@drover/protocol'
import { renderMark } from '../core/k3s/marks.ts'
import type { HostWriter } from '../host/host.ts'
import { AT, readClaim } from '../host/read/k3s-marks.ts'
import { readOrder } from './accept-order.ts'
import type { FenceSources } from './mend-fences.ts'

const CLAIMING: readonly string[] = ['k3s.adopt', 'k3s.config', 'k3s.restore', 'k3s.set-aside']

/** Returns the claim that an order writes, or null if its step doesn't change the claim. */
const claimIn = ({ kind, params }: Order): Claim | null => {
  const { claim, ...own } = params as { readonly claim?: unknown } & Readonly<Record<string, unknown>>
  const { cluster, incarnation, seed } = own
  const read = ClaimSchema.safeParse(claim ?? { cluster, incarnation, seed })
  return CLAIMING.includes(kind) && read.success ? read.data : null
}

/**
 * Rebuilds a corrupt claim from the last successful order that wrote one. A host with a corrupt claim refuses
 * all orders.
 */
export const mendClaim = async (
  host: HostWriter,
  { book, coordinator, log }: Omit<FenceSources, 'epoch'>,
): Promise<void> => {
  if ((await readClaim(host)) !== 'damaged') return
  const made = book.all().flatMap(({ records }) => {
    const [first] = records
    if (first?.type !== 'RECEIVED' || !records.some(({ type }) => type === 'DONE')) return []
    const order = readOrder(first, coordinator)
    const claim = order === null ? null : claimIn(order)
    return claim === null ? [] : [{ claim, at: first.at }]
  })
  const last = made.toSorted((a, b) => b.at - a.at)[0]
  if (last === undefined) {
    log(`${AT.claim} is damaged, and no journal says what was in it: restore it from a backup`)
    return
  }
  log(`${AT.claim} is damaged; it is written anew from this host's journals`)
  await host.files.write(AT.claim, renderMark(last.claim), 0o644)
}
