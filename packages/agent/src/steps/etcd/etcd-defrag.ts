import { DroverError } from '@drover/protocol'
import { DEFRAG_DISK_RESERVE_MB, isWorthDefragmenting } from '@drover/protocol/etcd'
import * as z from 'zod'
import { describeSpaceShortage, MIB } from '../../core/disk-space.ts'
import type { EtcdStatus } from '../../core/etcd/responses.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { DATASTORE_PATHS } from '../../host/read/datastore.ts'
import { sizesOf, tryCompaction, tryMaintenance, whenEtcdResponds } from './maintenance.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'
import { checkExpectedClaim } from '../preconditions/claim.ts'

type Context = StepContext<'etcd.defrag'>

const ReceiptSchema = z.strictObject({ sizeBeforeMb: z.int() })

/** While this member pauses, the others must keep the quorum. */
const findUnreachablePeers = async ({ etcd }: HostReader, { id }: EtcdStatus): Promise<readonly string[]> => {
  const others = ((await etcd.members()) ?? []).filter((member) => member.id !== id)
  const reachable = await Promise.all(others.map(({ peer }) => etcd.canReachPeer(peer)))
  return others.filter((_, at) => reachable[at] === false).map(({ name, peer }) => name || peer)
}

const assess = async (
  host: HostReader,
  { params }: Context,
  status: EtcdStatus,
): Promise<StepCheckResult> => {
  const sizes = await sizesOf(host, status)
  // All members hold the same data, but this member's size may not yet reflect the compaction.
  const usedMb = Math.min(sizes.usedMb, params.compacted?.usedMb ?? Infinity)
  const message = `${String(usedMb)} MB of ${String(sizes.sizeMb)} MB are in use`
  if (!isWorthDefragmenting({ ...sizes, usedMb })) return { is: 'satisfied', message }
  const shortage = describeSpaceShortage(DATASTORE_PATHS.etcd, {
    free: await host.files.freeBytes(DATASTORE_PATHS.member),
    need: (usedMb + DEFRAG_DISK_RESERVE_MB) * MIB,
  })
  if (shortage !== null) return blocked('etcd.disk-space', shortage)
  const unreachable = params.full ? [] : await findUnreachablePeers(host, status)
  return unreachable.length === 0
    ? { is: 'needed', message }
    : blocked('etcd.member-down', `its member can't reach ${unreachable.join(', ')}`)
}

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  const blocker = await checkExpectedClaim(host, context.params)
  if (blocker !== null) return blocker
  const status = await host.etcd.status()
  return status === null
    ? { is: 'needed', message: "etcd isn't responding yet" }
    : assess(host, context, status)
}

/** k3s also defragments when it starts, so each attempt looks again whether there is anything to gain. */
const apply = async (host: HostWriter, context: Context): Promise<z.infer<typeof ReceiptSchema>> => {
  const { compacted } = context.params
  let sizeBeforeMb = 0
  let isCompacted = compacted === undefined
  await whenEtcdResponds(host, context, async (status) => {
    sizeBeforeMb = Math.max(sizeBeforeMb, (await sizesOf(host, status)).sizeMb)
    const need = await assess(host, context, status)
    if (need.is === 'blocked') throw new DroverError(need.code, need.message)
    if (need.is === 'satisfied') return true
    isCompacted ||= status.leader !== null && (await tryCompaction(host, compacted?.revision ?? 0))
    if (!isCompacted) return null
    context.reportProgress(need.message)
    return (await tryMaintenance(host, { action: 'defragment' })) || null
  })
  return { sizeBeforeMb }
}

/** The next member may pause only once this one has caught up. A full etcd has no writes to catch up on. */
const verify: StepModule<'etcd.defrag'>['verify'] = (host, context, receipt) =>
  whenEtcdResponds(host, context, async (status) => {
    if (!context.params.full && (await host.etcd.countObjects(true)) === null) return null
    const { sizeMb, quotaMb } = await sizesOf(host, status)
    const { sizeBeforeMb } = ReceiptSchema.parse(receipt ?? { sizeBeforeMb: sizeMb })
    return { sizeBeforeMb, sizeMb, quotaMb, alarm: status.space.full.length > 0 }
  })

/** Defragments this host's etcd member, if that gains enough and the other members are up. */
export const etcdDefragStep: StepModule<'etcd.defrag'> = {
  check,
  apply,
  verify,
  undo: 'irreversible',
}
