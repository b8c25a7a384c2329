import { createHmac, hkdfSync } from 'node:crypto'
import { DroverError, type Snapshot, STEPS } from '@drover/protocol'
import { equalBytes, fromBase64Url, fromUtf8, parseJsonBytes, toBase64Url } from '@drover/protocol/node'
import type { Context } from '../context/context.ts'
import type { OrderRow } from '../store/orders.ts'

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
  if (kind !== 'snapshot.copy' && kind !== 'snapshot.fetch') return null
  const read = fromUtf8(bytes) === null ? null : parseJsonBytes(bytes)
  const params = read?.ok === true ? (read.value as { readonly params?: unknown }).params : null
  const parsed = STEPS[kind].params.safeParse(params)
  return parsed.success ? parsed.data.snapshot : null
}

/** A verified ticket, which authorizes the transfer of one backup for one order. */
export type TransferTicket = { readonly order: OrderRow; readonly snapshot: Snapshot }

/**
 * Verifies the backup transfer ticket in an Authorization header. Throws `copy.ticket` unless the step that
 * it was issued for is still in progress.
 */
export const verifyTransferTicket = (
  { state, keys }: Pick<Context, 'state' | 'keys'>,
  header: string | undefined,
): TransferTicket => {
  const order = state.orders.get(verifiedOrderId(keys.kek, header ?? ''))
  const snapshot = order?.endedAt === null ? snapshotOf(order) : null
  if (order === undefined || snapshot === null)
    throw new DroverError('copy.ticket', 'the order behind this ticket has ended')
  return { order, snapshot }
}

/** Returns the order id from the header if its MAC is valid, and throws otherwise. */
const verifiedOrderId = (kek: Uint8Array, header: string): string => {
  const [, id = '', text = ''] = SCHEME.exec(header) ?? []
  const mac = fromBase64Url(text)
  if (mac !== null && id !== '' && equalBytes(mac, macOf(kek, id))) return id
  throw new DroverError('copy.ticket', 'this needs the ticket that came with the order')
}
