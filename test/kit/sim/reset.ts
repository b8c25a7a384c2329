import { missingSnapshotMessage } from '../etcd-model/k3s-log-messages.ts'
import { k3sLogLine } from '../host-model/k3s.ts'
import { createUnit } from '../host-model/systemd.ts'
import {
  readSimK3sConfig,
  SimK3sFatal,
  MEMBER_NAME_FILE,
  createSimStore,
  BASE_OBJECT_KEYS,
} from './datastore.ts'
import { readDiskText } from './disk.ts'
import { createSimMember } from './etcd.ts'
import { ensureSimMemberName, writeMemberFiles } from './k3s.ts'
import type { SimTask } from './timeline.ts'
import {
  randomBetween,
  type SimMachine,
  type SimNode,
  type SimDatastore,
  type SimUnit,
  type Simulation,
} from './simulation.ts'

/** A `k3s server --cluster-reset` process in a transient unit. */
type Reset = {
  readonly state: Simulation
  readonly machine: SimMachine
  readonly unit: SimUnit
  readonly work: SimTask
  readonly from: string
  readonly by: string | null
}

type Saved = { readonly objects: readonly string[]; readonly nodes: readonly SimNode[] }

/** Serializes a datastore as the content of a simulated etcd snapshot. */
export const serializeSnapshot = ({ objects, nodes }: SimDatastore): string =>
  JSON.stringify({ objects, nodes: [...nodes.values()] } satisfies Saved)

const busyFor = ({ state: sim, work }: Reset, min: number, max: number): Promise<void> =>
  sim.timeline.pause(work, randomBetween(sim, min, max) * sim.conditions.slow)

/**
 * Restores a snapshot into a new single-member etcd. The member is created a while before its data is
 * complete, so a crash can fall in between.
 */
const reset = async (run: Reset): Promise<void> => {
  const { state: sim, machine, unit, from, by } = run
  await busyFor(run, 600, 1_500)
  if (machine.k3s !== null) throw new SimK3sFatal('failed to lock the data: k3s runs')
  const text = readDiskText(machine.disk, from)
  if (text === null) throw new SimK3sFatal(missingSnapshotMessage(from))
  machine.disk.delete(MEMBER_NAME_FILE) // The name file is deleted above because a cluster reset gives the member a new name.
  const store = createSimStore(sim, 'etcd')
  const member = createSimMember(sim, {
    machine,
    name: ensureSimMemberName({ state: sim, machine }, readSimK3sConfig(machine).node),
    learner: false,
  })
  store.members.push(member)
  writeMemberFiles({ machine }, { store, member: member.id })
  sim.recordEvent({ what: 'reset', machine: machine.name, store, by })
  await busyFor(run, 900, 3_000)
  const saved = JSON.parse(text) as Saved
  store.objects = saved.objects
  for (const node of saved.nodes) store.nodes.set(node.name, { ...node })
  store.saved = true
  sim.note(
    `${machine.name}: a cluster of one member is made out of ${from}, with ${String(saved.objects.length - BASE_OBJECT_KEYS.length)} more objects than at its beginning`,
  )
  Object.assign(unit, { sub: 'exited' })
}

/**
 * Starts a cluster reset in a transient unit, like systemd-run. The unit exists until it is stopped or the
 * host loses power.
 */
export const startResetUnit = (
  sim: Simulation,
  machine: SimMachine,
  { args, by }: { readonly args: readonly string[]; readonly by: string | null },
): void => {
  const valueOf = (option: string): string =>
    args.find((arg) => arg.startsWith(`${option}=`))?.slice(option.length + 1) ?? ''
  const unit: SimUnit = {
    ...createUnit(),
    read: '',
    active: 'active',
    sub: 'running',
    invocation: String(sim.timeline.now()),
  }
  const work = sim.timeline.begin()
  machine.transient.set(valueOf('--unit'), { unit, work })
  void reset({ state: sim, machine, unit, work, from: valueOf('--cluster-reset-restore-path'), by })
    .catch((error: unknown) => {
      if (!(error instanceof SimK3sFatal)) throw error
      unit.log.push(k3sLogLine('fatal', error.message))
      Object.assign(unit, { active: 'failed', sub: 'failed' })
    })
    .finally(() => sim.timeline.end(work))
}

/** Kills a transient unit and removes it from systemd. */
export const stopResetUnit = (sim: Simulation, { transient }: SimMachine, name: string): void => {
  const running = transient.get(name)
  if (running !== undefined) sim.timeline.end(running.work)
  transient.delete(name)
}
