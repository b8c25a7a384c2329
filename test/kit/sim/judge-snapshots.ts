import { DROVER } from '@drover/protocol'
import { textOf } from './disk.ts'
import { type Deed, type Machine, machineOf, type SimWorld } from './world.ts'

type Marks = { readonly version?: string; readonly certificates?: number }

const marksOf = ({ disk }: Machine, path: string): Marks => JSON.parse(textOf(disk, path) ?? '{}') as Marks

const isHeld = ({ machines }: SimWorld, name: string): boolean =>
  machines.some(({ disk }) =>
    [...disk.keys()].some(
      (path) => path.startsWith(`${DROVER.snapshots}/${name}`) && path.endsWith('/meta.json'),
    ),
  )

/**
 * Lists the snapshots that must exist before a server restarts for an upgrade or certificate rotation, but
 * don't.
 */
export const neededBefore = (
  world: SimWorld,
  { machine: name, store }: Deed,
  { certificates = 0 }: { readonly certificates?: number },
): readonly string[] => {
  const machine = machineOf(world, name)
  const [has, next] = [store?.nodes.get(name)?.version, marksOf(machine, DROVER.installed).version]
  const isRenewed = (marksOf(machine, DROVER.started).certificates ?? 0) < certificates
  return [
    ...(has === undefined || next === undefined || has === next
      ? []
      : [`before-${next.replaceAll('+', '-')}-`]),
    ...(isRenewed ? [`before-certificates-${String(certificates)}-`] : []),
  ].filter((snapshot) => !isHeld(world, snapshot))
}

/** True if a dead host's member is removed without a snapshot having been taken first. */
export const lacksLoss = (world: SimWorld, { machine }: Deed): boolean =>
  !machineOf(world, machine).isOn && !isHeld(world, 'before-loss-')
