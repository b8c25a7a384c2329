// Hosts are lost for good, and a person may approve their recovery without waiting for it.
import { flushHostReportsTask } from '../../../packages/coordinator/src/fleet/host-reports.ts'
import { readRuns } from '../../../packages/coordinator/src/store/runs.ts'
import {
  copyDatabaseManually,
  restartCoordinatorWith,
  restoreDatabaseBackup,
} from '../coordinator/restore-backup.ts'
import { enrolHost } from '../coordinator/scripted-host.ts'
import { type Machine, makeMachine, type Place } from './machine.ts'
import type { ModelSite } from './site.ts'
import { type ClusterName, MINUTE } from './specs.ts'
import {
  type Action,
  all,
  continueChanges,
  machineOf,
  planAndApprove,
  runForAWhile,
  type Turn,
} from './turn.ts'

const enrolMachine = async (site: ModelSite, place: Place): Promise<Machine> => {
  const machine = makeMachine(place, site.now, -site.world.machines.length)
  await enrolHost(site.coordinator, machine)
  Object.assign(machine, { name: site.state.hosts.get(machine.id)?.name })
  site.world.machines.push(machine)
  await site.tick()
  return machine
}

export const addMachine = (site: ModelSite, cluster: ClusterName, role: string): Promise<Machine> => {
  const number = String(site.world.machines.length + 1)
  return enrolMachine(site, {
    name: `${cluster}-${number}`,
    ip: `${site.lans[cluster]}.2${number}`,
    site: cluster,
    role,
  })
}

/** Enrols the machine that a lost one is with a new disk. */
export const reinstallMachine = (site: ModelSite, old: Machine): Promise<Machine> =>
  enrolMachine(site, { ...old, role: site.state.hosts.get(old.id)?.labels['role'] ?? 'agent' })

const approveRecovery = async (turn: Turn, { name }: Machine): Promise<void> => {
  const { site, cluster } = turn
  const plan = await planAndApprove(site, `clusters/${cluster}/recovery`, { hosts: [name] })
  if (plan === null) return
  if (plan.includes('"claim":"shop/data","outcome":"restored"')) site.namedLosses.add('shop/data')
  if (plan.includes('the cluster loses all later writes')) site.namedLosses.add('the writes since a snapshot')
  continueChanges(turn)
  await runForAWhile(turn)
}

const replaceDisk = async (turn: Turn): Promise<Machine | null> => {
  const old = machineOf(turn)
  if (old.power === 'lost') return null
  old.power = 'lost'
  await turn.site.pass(3 * MINUTE)
  await reinstallMachine(turn.site, old)
  return old
}

const loseMachine: Action = async (turn) => void (machineOf(turn).power = 'lost')

const backUpDatabase: Action = async ({ site, memory }) => {
  await flushHostReportsTask(site.coordinator.context, new AbortController().signal)
  memory.backup = await copyDatabaseManually(site)
}

/** Leaves the restore hold in place. */
const restoreDatabase: Action = async ({ site, memory }) => {
  if (memory.backup === null) return
  const { backup } = memory
  site.restore = { at: site.now, isConfirmed: false }
  await site.restartWith(() => restoreDatabaseBackup(site, backup))
  // The coordinator can't answer for a shutdown that began after its backup.
  const runs = await readRuns(site.coordinator.context.db)
  for (const [cluster, { run }] of memory.shutdowns)
    if (!runs.some(({ id }) => id === run)) memory.shutdowns.delete(cluster)
  // People look at the secrets and plan again after a restore.
  memory.secrets.clear()
}

const endHold: Action = async ({ site }) => {
  const { digest, since } = (await site.api('GET /api/v1/recovery')).json
  if (since === null || site.restore === null) return
  const { status } = await site.api('POST /api/v1/recovery/confirmation', { digest })
  site.restore.isConfirmed ||= status < 300
}

/** The coordinator's host hangs for half an hour, and a person then gives it a power cycle. */
const interruptCoordinatorHost: Action = async (turn) => {
  const { site } = turn
  const machine = machineOf(turn)
  if (machine.power !== 'on') return
  machine.power = 'rebooting'
  await site.restartWith(() =>
    restartCoordinatorWith(site, () => site.coordinator.clock.advance(30 * MINUTE)),
  )
}

export const RECOVERY_EVENTS = {
  backup: backUpDatabase,
  restore: all(restoreDatabase, endHold),
  'restore-and-hold': restoreDatabase,
  'end-hold': endHold,
  lose: all(loseMachine, ({ site }) => site.tick()),
  'new-disk': replaceDisk,
  reinstall: async (turn) => {
    const old = await replaceDisk(turn)
    if (old !== null) await approveRecovery(turn, old)
  },
  'coordinator-host-off': interruptCoordinatorHost,
  'coordinator-host-lost': async (turn) => {
    if (turn.memory.backup === null) await backUpDatabase(turn)
    await all(loseMachine, restoreDatabase)(turn)
  },
} satisfies Readonly<Record<string, Action>>
