import { createHmac, hkdfSync } from 'node:crypto'
import { DroverError, type Snapshot, STEPS } from '@drover/protocol'
import { equalBytes, fromBase64Url, fromUtf8, parseJsonBytes, toBase64Url } from '@drover/protocol/node'
import type { Context } from '../../../fleet/context.ts'
import type { OrderRow } from '../../../store/orders.ts'

const macOf = (kek: Uint8Array, order: string): Uint8Array => {
  const key = new Uint8Array(hkdfSync('sha256', kek, new Uint8Array(), 'drover upload ticket 1', 32))
  return createHmac('sha256', key).update(order).digest()
}

/**
 * Creates the ticket that lets a host upload or download a backup for one step order. It is the order id plus
 * a MAC that only this coordinator can compute, so nothing has to be stored.
 */
export const createTransferTicket = (kek: Uint8Array, order: string): string =>
  `${order}.${toBase64Url(macOf(kek, order))}`

const SCHEME = /^Ticket (ord-[a-z2-7]{16})\.([A-Za-z0-9_-]{43})$/

/** The step kinds that need a transfer ticket: uploading a backup and downloading one. */
export type TransferStepKind = 'snapshot.copy' | 'snapshot.fetch'

/** Returns the snapshot named in the signed bytes of an upload or download order, or null for any other order. */
const snapshotOf = ({ kind, bytes }: OrderRow): Snapshot | null => {
  if (
    kind !== 'snapshot.copy' &&
    kind !== 'snapshot.fetch' &&
    kind !== 'backup.drill' &&
    kind !== 'namespace.read'
  )
    return null
  const read = fromUtf8(bytes) === null ? null : parseJsonBytes(bytes)
  const params = read?.ok === true ? (read.value as { readonly params?: unknown }).params : null
  const parsed = STEPS[kind].params.safeParse(params)
  return parsed.success ? parsed.data.snapshot : null
}

/** A verified ticket, which authorizes the transfer of one backup for one order. */
export type TransferTicket = { readonly order: OrderRow; readonly snapshot: Snapshot }

type Deps = Pick<Context, 'state' | 'keys'>

/**
 * Returns the order that the ticket in an Authorization header was issued for. Throws `copy.ticket` unless it
 * is still in progress. The route must check that the order is for what is requested.
 */
export const verifyOrderTicket = ({ state, keys }: Deps, header: string | undefined): OrderRow => {
  const order = state.orders.get(verifiedOrderId(keys.kek, header ?? ''))
  if (order?.endedAt !== null) throw new DroverError('copy.ticket', 'the order behind this ticket has ended')
  return order
}

/** Like {@link verifyOrderTicket}, for the upload or download of a snapshot. */
export const verifyTransferTicket = (context: Deps, header: string | undefined): TransferTicket => {
  const order = verifyOrderTicket(context, header)
  const snapshot = snapshotOf(order)
  if (snapshot === null) throw new DroverError('copy.ticket', 'the ticket is for another request')
  return { order, snapshot }
}

/** Returns the order id from the header if its MAC is valid, and throws otherwise. */
const verifiedOrderId = (kek: Uint8Array, header: string): string => {
  const [, id = '', text = ''] = SCHEME.exec(header) ?? []
  const mac = fromBase64Url(text)
  if (mac !== null && id !== '' && equalBytes(mac, macOf(kek, id))) return id
  throw new DroverError('copy.ticket', 'this needs the ticket that came with the order')
}
