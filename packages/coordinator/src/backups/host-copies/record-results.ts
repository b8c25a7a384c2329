import {
  createMessage,
  type HostCopyList,
  type HostId,
  renderReleaseChecksums,
  type StepParams,
  STEPS,
  textDigest,
  type Time,
  tryOr,
} from '@drover/protocol'
import { backupPathOf, type SignedManifest } from '@drover/protocol/backups'
import { verifyOwnManifest } from '../archives/signed-manifest.ts'
import type { Context } from '../../fleet/context.ts'
import {
  type CopyHolder,
  type HeldCopy,
  type ProblemScope,
  recordProblem,
  hostCopyStateOf,
} from '../catalog/host-copy-state.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { stepParamsOf } from '../../fleet/state/orders.ts'
import type { OrderRow } from '../../store/orders.ts'
import { findOrder } from '../../hosts/orders/await-order.ts'
import { type OrderState, orderFailureOf } from '../../core/run/order.ts'

type Deps = Pick<Context, 'db' | 'state' | 'keys' | 'log' | 'now'>

/** Limits the orders that a host can cause by reporting changes. */
const LIST_INTERVAL_MS = 60_000
const CHALLENGE_INTERVAL_MS = 6 * 3_600_000

/** One ended order of a holder. `local` has the backups on the coordinator's disk, by path. */
type EndedOrder = {
  readonly holder: CopyHolder
  readonly order: OrderRow
  readonly local: ReadonlyMap<string, SignedManifest>
}

/** Returns why an ended order didn't succeed. */
export const failureOf = (state: OrderState): string =>
  orderFailureOf(state) ?? "its report doesn't match the order"

const toHeldCopy = ({ manifest, text }: SignedManifest, now: Time): HeldCopy => ({
  manifest,
  text,
  digest: textDigest(text),
  isDamaged: false,
  waitingSince: now,
  provedAt: null,
})

/** `fresh` has the manifests that came with the order or its result. */
const recordList = (
  { now }: Deps,
  { holder, local }: EndedOrder,
  { list, fresh }: { readonly list: HostCopyList; readonly fresh: readonly SignedManifest[] },
): void => {
  const copies = new Map<string, HeldCopy>()
  for (const { path, bytes, manifest: digest } of list.copies) {
    const copyOf = (signed: SignedManifest | undefined): HeldCopy | undefined =>
      signed === undefined ? undefined : toHeldCopy(signed, now())
    const copy = [
      copyOf(fresh.find(({ manifest }) => backupPathOf(manifest) === path)),
      holder.copies.get(path) ?? copyOf(local.get(path)),
    ].find((one) => one?.digest === digest)
    if (copy === undefined) continue
    copy.isDamaged ||= bytes !== copy.manifest.bytes
    copies.set(path, copy)
  }
  const others = list.copies.filter(({ path }) => !copies.has(path))
  const rejected = new Set(others.map(({ manifest }) => manifest).filter((one) => holder.rejected.has(one)))
  const unread = others.filter(({ manifest }) => !rejected.has(manifest)).map(({ path }) => path)
  const { fingerprint, release, usedBytes } = list
  Object.assign(holder, { copies, rejected, unread, fingerprint, release, usedBytes, listedAt: now() })
}

/** Returns a manifest if this coordinator signed it for the path under which the host has it. */
const verifiedManifest = ({ keys }: Deps, path: string, text: string): SignedManifest | null => {
  const signed = tryOr(() => verifyOwnManifest(text, keys), null)
  return signed !== null && backupPathOf(signed.manifest) === path ? signed : null
}

const recordRead = (context: Deps, ended: EndedOrder, result: unknown): boolean => {
  const { holder, order } = ended
  const parsed = STEPS['copies.read'].result.safeParse(result)
  if (!parsed.success) return false
  const { list, manifests, proofs } = parsed.data
  const params = stepParamsOf(order) as StepParams<'copies.read'>
  // The first manifest always fits in the report, so its absence means that it is unreadable.
  const answered = list.copies.filter(({ path }) => path in manifests || path === params.manifests[0])
  const fresh: SignedManifest[] = []
  for (const { path, manifest: digest } of answered) {
    const signed = verifiedManifest(context, path, manifests[path] ?? '')
    if (signed !== null && textDigest(signed.text) === digest) {
      fresh.push(signed)
      continue
    }
    holder.rejected = new Set([...holder.rejected, digest])
    context.log.warn(
      { host: order.host },
      `ignoring the copy ${path}: this coordinator didn't sign its manifest`,
    )
  }
  const isProgress = holder.listedAt === null || fresh.length > 0
  recordList(context, ended, { list, fresh })
  holder.nextListAt = context.now() + (isProgress && holder.unread.length > 0 ? 0 : LIST_INTERVAL_MS)
  holder.answers = params.challenges.map((one) => ({ ...one, proof: proofs[one.path] ?? null }))
  if (params.challenges.length > 0) holder.nextChallengeAt = context.now() + CHALLENGE_INTERVAL_MS
  return true
}

const recordStore = (context: Deps, ended: EndedOrder, result: unknown): boolean => {
  const list = STEPS['copies.store'].result.safeParse(result)
  if (!list.success) return false
  const { add, drop } = stepParamsOf(ended.order) as StepParams<'copies.store'>
  const added = add === null ? null : verifiedManifest(context, add.path, add.manifest)
  recordList(context, ended, { list: list.data, fresh: added === null ? [] : [added] })
  const { copies } = ended.holder
  return (add === null || copies.get(add.path)?.isDamaged === false) && !drop.some((path) => copies.has(path))
}

const recordRelease = (context: Deps, ended: EndedOrder, result: unknown): boolean => {
  const list = STEPS['release.store'].result.safeParse(result)
  if (!list.success) return false
  const { files } = stepParamsOf(ended.order) as StepParams<'release.store'>
  recordList(context, ended, { list: list.data, fresh: [] })
  return list.data.release === (files.length === 0 ? null : textDigest(renderReleaseChecksums(files)))
}

/**
 * The function that records each step's result. It returns false if the host reported success without doing
 * the work.
 */
const RECORDERS: Readonly<Record<string, typeof recordRead>> = {
  'copies.read': recordRead,
  'copies.store': recordStore,
  'release.store': recordRelease,
}

const recordFailure = ({ state, now }: Deps, { holder, order }: EndedOrder, scope: ProblemScope): void => {
  const code = 'code' in order.state ? order.state.code : null
  const isForbidden = scope !== 'read' && (code === 'order.policy' || code === 'order.veto')
  if (scope === 'read') holder.listedAt = null
  recordProblem(holder, isForbidden ? 'policy' : scope, {
    message: createMessage('copies.failed', {
      host: hostNameOf(state, order.host),
      reason: failureOf(order.state),
    }),
    at: now(),
    isLasting: isForbidden || code === 'step.space',
  })
}

/** Applies the result of a holder's open order, if it has ended. */
export const recordOrderResult = async (
  context: Deps,
  holder: CopyHolder,
  local: EndedOrder['local'],
): Promise<void> => {
  if (holder.openOrder === null) return
  const { id, scope } = holder.openOrder
  const order = await findOrder(context, id)
  if (order?.endedAt === null) return
  holder.openOrder = null
  if (order === null) return
  const ended = { holder, order, local }
  if (order.state.kind !== 'done' || RECORDERS[order.kind]?.(context, ended, order.state.result) !== true)
    return recordFailure(context, ended, scope)
  holder.problems.delete(scope)
  if (scope !== 'read') holder.problems.delete('policy')
}

/** Stops counting a copy that the host lists but couldn't produce, and distrusts its other copies. */
export const recordFalseCopy = (
  { state, log, now }: Pick<Deps, 'state' | 'log' | 'now'>,
  host: HostId,
  path: string,
): void => {
  const holder = hostCopyStateOf(state).holders.get(host)
  const copy = holder?.copies.get(path)
  if (holder === undefined || copy === undefined) return
  for (const other of holder.copies.values()) other.provedAt = null
  copy.isDamaged = true
  holder.caughtAt = now()
  const args = { host: hostNameOf(state, host), backup: copy.manifest.id }
  recordProblem(holder, 'proof', {
    message: createMessage('copies.damaged', args),
    at: now(),
    isLasting: true,
  })
  log.warn({ host: args.host }, `the copy ${path} is damaged or missing, although the host lists it`)
}
