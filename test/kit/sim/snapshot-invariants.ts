import { DROVER_LAYOUT, STALE_AFTER_MS } from '@drover/protocol'
import { readDiskText } from './disk.ts'
import { type SimEvent, type SimMachine, machineByName, type Simulation } from './simulation.ts'

type Marks = { readonly version?: string; readonly certificates?: number }

const marksOf = ({ disk }: SimMachine, path: string): Marks =>
  JSON.parse(readDiskText(disk, path) ?? '{}') as Marks

const snapshotExists = ({ machines }: Simulation, name: string): boolean =>
  machines.some(({ disk }) =>
    [...disk.keys()].some(
      (path) => path.startsWith(`${DROVER_LAYOUT.snapshots}/${name}`) && path.endsWith('/meta.json'),
    ),
  )

/**
 * Lists the snapshots that must exist before a server restarts for an upgrade or certificate rotation, but
 * don't.
 */
export const missingSnapshotsBeforeRestart = (
  sim: Simulation,
  { machine: name, store }: SimEvent,
  { certificates = 0 }: { readonly certificates?: number },
): readonly string[] => {
  const machine = machineByName(sim, name)
  const has = store?.nodes.get(name)?.version
  const next = marksOf(machine, DROVER_LAYOUT.installed).version
  const isRenewed = (marksOf(machine, DROVER_LAYOUT.started).certificates ?? 0) < certificates
  return [
    ...(has === undefined || next === undefined || has === next
      ? []
      : [`before-${next.replaceAll('+', '-')}-`]),
    ...(isRenewed ? [`before-certificates-${String(certificates)}-`] : []),
  ].filter((snapshot) => !snapshotExists(sim, snapshot))
}

/**
 * True if a dead host's member is removed without a snapshot having been taken first. A host that dies during
 * its planned removal doesn't count while its last report is still fresh.
 */
export const isLossSnapshotMissing = (sim: Simulation, { machine }: SimEvent): boolean => {
  const { isOn, poweredOffAt = 0 } = machineByName(sim, machine)
  return (
    !isOn && sim.timeline.now() - poweredOffAt > STALE_AFTER_MS.etcd && !snapshotExists(sim, 'before-loss-')
  )
}
