import {
  DroverError,
  type ErrorCode,
  type HostId,
  NO_CLUSTER,
  type Order,
  OrderSchema,
  type StepClass,
  STEPS,
  toTypedOrder,
  type TypedOrder,
} from '@drover/protocol'
import type { SignedOrderText } from '@drover/protocol/wire'
import { type VerifyKey, verifySignedOrder } from '@drover/protocol/node'
import { stepSettingsOf } from '@drover/protocol/options'
import type { HostReader, HostWriter } from '../host/host.ts'
import { readClaimFile } from '../host/read/k3s-markers.ts'
import { raiseFences, readFences, staleOrderError } from './fences.ts'
import type { JournalRecord } from '../core/journal-record.ts'
import { orderFromJobRecord } from '../core/schedule/job-order.ts'
import type { AttemptId } from './journal.ts'
import type { PolicyDenial } from '../core/policy.ts'
import { checkStepPolicy } from '../host/read/policy.ts'

const stepClassOf = (order: TypedOrder): StepClass => {
  const definition = STEPS[order.kind] as { readonly class: (params: unknown) => StepClass }
  return definition.class(order.params)
}

/**
 * Returns why the host's policy or VETO file denies the order's step or its options, or null if it is
 * allowed.
 */
export const checkOrderPolicy = (host: HostReader, order: TypedOrder): Promise<PolicyDenial | null> =>
  checkStepPolicy(host, { kind: order.kind, class: stepClassOf(order), settings: stepSettingsOf(order) })

/**
 * The coordinator's signing key, or all keys that it has had, because a step sent before a key rotation
 * carries the older signature. The connection itself is always authenticated with the newest key.
 */
export type CoordinatorSigningKeys = VerifyKey | readonly VerifyKey[]

/** This host's identity, the coordinator's keys, and the coordinator's clock (ms, null until known). */
export type AcceptOrderOptions = {
  readonly host: HostWriter
  readonly hostId: HostId
  readonly coordinatorKey: () => CoordinatorSigningKeys
  readonly serverNow: () => number | null
}

/**
 * An order that may be executed, or the reason it was refused. `order` is null if the signature is invalid,
 * because its content can't be trusted then.
 */
export type AcceptOrderResult =
  | { readonly ok: true; readonly order: TypedOrder }
  | { readonly ok: false; readonly order: Order | null; readonly code: ErrorCode; readonly message: string }

/** Verifies the signature over the exact bytes, then parses them. Returns null if either fails. */
export const verifyOrder = (signed: SignedOrderText, keys: CoordinatorSigningKeys): Order | null => {
  for (const key of 'publicKey' in keys ? [keys] : keys) {
    const opened = verifySignedOrder(signed, key, OrderSchema)
    if (opened.ok) return opened.order
  }
  return null
}

const claimFault = async (host: HostWriter, order: TypedOrder): Promise<string | null> => {
  if (order.cluster === NO_CLUSTER)
    return STEPS[order.kind].anyHost === true ? null : `${order.kind} needs a cluster`
  const claim = await readClaimFile(host)
  if (claim === 'damaged') return 'claim.json is damaged'
  if (claim === null) return null
  if (claim.cluster !== order.cluster) return `this host belongs to cluster ${claim.cluster}`
  return claim.incarnation > order.incarnation
    ? `this host has generation ${String(claim.incarnation)} of the cluster data, but the order is for generation ${String(order.incarnation)}`
    : null
}

const FENCE_MESSAGES = {
  'order.epoch': 'this host has already seen an order from a later start of the coordinator',
  'order.fence': 'this host has already seen a later order for the same thing',
} as const

/**
 * Decides whether this host may run a correctly signed step order. The order must be:
 *
 * - for this host, and for its cluster or none
 * - not superseded, and not expired by the coordinator's clock
 * - of a known kind, with valid params
 * - allowed by policy.json and the VETO file An accepted order's sequence counters (epoch and fence) are
 *   saved to disk before this resolves.
 */
export const acceptOrder = async (order: Order, options: AcceptOrderOptions): Promise<AcceptOrderResult> => {
  const { host, hostId, serverNow } = options
  const refuse = (code: ErrorCode, message: string): AcceptOrderResult => ({
    ok: false,
    order,
    code,
    message,
  })
  if (order.audience !== hostId) return refuse('order.audience', `the order is for ${order.audience}`)
  const stale = staleOrderError(await readFences(host), order)
  if (stale !== null) return refuse(stale, FENCE_MESSAGES[stale])
  const now = serverNow()
  if (now === null || now > order.notAfter)
    return refuse(
      'order.expired',
      now === null ? "the coordinator's time isn't known yet" : 'the order arrived too late',
    )
  const typed = toTypedOrder(order)
  if (typed === null)
    return refuse('order.kind', `this version doesn't know ${order.kind} with these parameters`)
  const denial = await checkOrderPolicy(host, typed)
  if (denial !== null) return refuse(denial.code, denial.message)
  const claim = await claimFault(host, typed)
  if (claim !== null) return refuse('order.claim', claim)
  await raiseFences(host, order)
  return { ok: true, order: typed }
}

/**
 * Returns the typed order in a journal's first record: either an order from the coordinator, whose signature
 * is verified again, or a job from this host's own schedule. Throws DroverError if it is neither.
 */
export const readJournaledOrder = (
  id: AttemptId,
  first: JournalRecord | undefined,
  keys: CoordinatorSigningKeys,
): TypedOrder => {
  if (first?.type === 'FIRED') {
    const fired = orderFromJobRecord(id.order, first, id.attempt)
    if (fired === null)
      throw new DroverError('order.kind', `a schedule can't run ${first.kind} with these parameters`)
    return fired
  }
  if (first?.type !== 'RECEIVED')
    throw new DroverError('step.journal', `the journal of ${id.order} doesn't start with an order`)
  const order = verifyOrder(first, keys)
  if (order === null)
    throw new DroverError('order.signature', "the signature of the order in the journal isn't valid")
  const typed = toTypedOrder(order)
  if (typed === null)
    throw new DroverError('order.kind', `this version doesn't know ${order.kind} with these parameters`)
  return typed
}
