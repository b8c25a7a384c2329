import { flushHostReportsTask } from '../../../packages/coordinator/src/fleet/host-reports.ts'
import { appliesSpec } from '../../../packages/coordinator/src/core/run/purpose.ts'
import { readRecipients } from '../../../packages/coordinator/src/store/backups/recovery-keys.ts'
import {
  copyDatabaseManually,
  restartCoordinatorWith,
  restoreDatabaseBackup,
} from '../coordinator/restore-backup.ts'
import { disconnectHost, scriptedInventoryOf } from '../coordinator/scripted-host.ts'
import { changeIn, type Decisions } from './promises.ts'
import { CLUSTERS, type ClusterName, FIRST_CHANGE, type ModelSite, specOf } from './site.ts'

/** What a sequence remembers between its steps. */
export type Memory = {
  counter: number
  backup: string | null
  readonly secrets: Map<ClusterName, string>
  readonly plans: Map<
    ClusterName,
    { readonly id: string; readonly change: string; readonly secret: string | null }
  >
  /** The change of each rollout. */
  readonly rollouts: Map<string, number>
}

export const emptyMemory = (): Memory => ({
  counter: FIRST_CHANGE,
  backup: null,
  secrets: new Map(),
  plans: new Map(),
  rollouts: new Map(),
})

type Turn = {
  readonly site: ModelSite
  readonly decisions: Decisions
  readonly memory: Memory
  readonly cluster: ClusterName
}

const plan = async ({ site, memory, cluster }: Turn): Promise<void> => {
  const change = (memory.counter += 1)
  const secret = memory.secrets.get(cluster) ?? null
  const { json, status } = await site.api(`POST /api/v1/clusters/${cluster}/forecast`, {
    spec: specOf(cluster, change, secret !== null),
  })
  if (status < 300)
    memory.plans.set(cluster, { id: String(json['id']), change: `${cluster} ${String(change)}`, secret })
}

const approve = async ({ site, decisions, memory, cluster }: Turn): Promise<void> => {
  const planned = memory.plans.get(cluster)
  if (planned === undefined) return
  const { hash } = (await site.api(`GET /api/v1/forecasts/${planned.id}`)).json
  if ((await site.api(`POST /api/v1/forecasts/${planned.id}/approve`, { hash })).status >= 300) return
  decisions.approved.set(planned.change, planned.secret)
  decisions.stopped.delete(planned.change)
}

/** Stops or continues a cluster's last run. Only a user's or a rollout's run of the spec brings a change. */
const control =
  (verb: 'cancel' | 'pause' | 'retry') =>
  async ({ site, decisions, cluster }: Turn): Promise<void> => {
    const run = site.state.runs.get(cluster)
    if (run === undefined || (await site.cli(verb, run.id)).code !== 0 || !appliesSpec(run.kind)) return
    const change = changeIn(cluster, site.state.clusters.get(cluster)?.spec)
    if (verb === 'retry') decisions.stopped.delete(change)
    else if (run.kind === 'spec' && run.origin !== 'repair' && run.origin !== 'catch-up')
      decisions.stopped.add(change)
  }

const maintain =
  (verb: 'drain' | 'uncordon' | 'reboot') =>
  async ({ site, cluster }: Turn): Promise<void> => {
    await site.cli(verb, site.membersOf(cluster).at(-1)?.name ?? '', '--yes')
    await site.settle()
  }

const rollOut = async ({ site, decisions, memory }: Turn): Promise<void> => {
  const change = (memory.counter += 1)
  for (const cluster of CLUSTERS)
    site.writeSpec(cluster, specOf(cluster, change, memory.secrets.has(cluster)))
  const { out } = await site.cli(
    'apply',
    '-f',
    site.folder,
    '--yes',
    '--canary',
    'edge',
    '--wave-wait',
    '10m',
  )
  const id = [...site.state.rollouts.keys()].find((one) => out.includes(one))
  if (id === undefined) return
  memory.rollouts.set(id, change)
  for (const cluster of CLUSTERS)
    decisions.approved.set(`${cluster} ${String(change)}`, memory.secrets.get(cluster) ?? null)
  await site.tick()
}

const controlRollout =
  (verb: 'cancel' | 'pause' | 'resume') =>
  async ({ site, decisions, memory }: Turn): Promise<void> => {
    const rollout = [...site.state.rollouts.values()].at(-1)
    if (rollout === undefined || (await site.cli('rollout', verb, rollout.id)).code !== 0) return
    const changeOf = (name: string): string => `${name} ${String(memory.rollouts.get(rollout.id))}`
    const unbegun = rollout.items.filter(
      ({ name, run }) =>
        run === null && changeIn(name, site.state.clusters.get(name)?.spec) !== changeOf(name),
    )
    const retried = rollout.items.filter(({ state }) => state === 'failed')
    if (verb === 'resume')
      for (const { name } of [...unbegun, ...retried]) decisions.stopped.delete(changeOf(name))
    else for (const { name } of unbegun) decisions.stopped.add(changeOf(name))
  }

const reportExpiry = async ({ site, cluster }: Turn): Promise<void> => {
  const { handlers, hub, clock } = site.coordinator
  const host = site.membersOf(cluster)[0]
  const at = clock.now() + 60 * 86_400_000
  const session = hub.session(host?.id ?? '')
  const state = host && scriptedInventoryOf(host).state
  if (session === undefined || state === undefined) return
  const certificates = { leaves: { 'agent/client-kubelet.crt': at }, authorities: {}, served: at }
  await handlers.inventory(
    session,
    { ageMs: { state: 0 }, sections: { state: { ...state, certificates } } },
    { id: 'i', waitedMs: 0 },
  )
}

const setSecret = async ({ site, memory, cluster }: Turn): Promise<void> => {
  const value = `value-${String((memory.counter += 1))}`
  if ((await site.api(`PUT /api/v1/clusters/${cluster}/secrets/key`, { value })).status < 300)
    memory.secrets.set(cluster, value)
}

const deleteSecret = async ({ site, decisions, memory, cluster }: Turn): Promise<void> => {
  if ((await site.api(`DELETE /api/v1/clusters/${cluster}/secrets/key`)).status >= 300) return
  decisions.removedSecrets.add(memory.secrets.get(cluster) ?? '')
  memory.secrets.delete(cluster)
}

const loseHost = async ({ site }: Turn): Promise<void> => {
  const host = site.membersOf('home').at(-1)
  if (host === undefined || site.lost.size > 0) return
  site.lost.add(host)
  delete site.nodes.home[host.name]
  await disconnectHost(site.coordinator, host)
}

const pass = async ({ site }: Turn): Promise<void> => {
  await site.settle()
  // Longer than a repair and a rollout wait.
  for (const ms of [1000, 960_000, 20_000]) await site.tick(ms)
  await site.settle()
  await site.tick()
}

const restore = async ({ site, memory }: Turn): Promise<void> => {
  if (memory.backup === null) return
  await restoreDatabaseBackup(site, memory.backup)
  // People look at the secrets and plan again after a restore.
  memory.secrets.clear()
  await site.connect()
  await site.tick()
  const { digest } = (await site.api('GET /api/v1/recovery')).json
  await site.api('POST /api/v1/recovery/confirmation', { digest })
}

const all =
  (...actions: readonly ((turn: Turn) => Promise<void>)[]) =>
  async (turn: Turn): Promise<void> => {
    for (const action of actions) await action(turn)
  }

/** What can happen. An action that the coordinator refuses does nothing. */
export const ACTIONS = {
  plan,
  approve,
  apply: all(plan, approve),
  cancel: control('cancel'),
  pause: control('pause'),
  retry: control('retry'),
  drain: maintain('drain'),
  uncordon: maintain('uncordon'),
  reboot: maintain('reboot'),
  tick: ({ site }) => site.tick(),
  wait: pass,
  renewal: all(reportExpiry, pass),
  'lose-host': loseHost,
  repair: all(loseHost, pass),
  rollout: rollOut,
  canary: all(rollOut, ({ site }) => site.settle()),
  'cancel-rollout': controlRollout('cancel'),
  'pause-rollout': controlRollout('pause'),
  'resume-rollout': controlRollout('resume'),
  'set-secret': setSecret,
  'delete-secret': deleteSecret,
  'replace-key': async ({ site, decisions }) => {
    const [old] = await readRecipients(site.coordinator.context.db)
    await site.api('POST /api/v1/recovery-keys', {})
    if (old !== undefined && (await site.api(`DELETE /api/v1/recovery-keys/${old}`)).status < 300)
      decisions.removedKeys.add(old)
  },
  backup: async ({ site, memory }) => {
    await flushHostReportsTask(site.coordinator.context, new AbortController().signal)
    memory.backup = await copyDatabaseManually(site)
  },
  restore,
  // A standby starts in the same way, on the same data.
  takeover: async ({ site }) => {
    await restartCoordinatorWith(site)
    await site.connect()
  },
} satisfies Readonly<Record<string, (turn: Turn) => Promise<void>>>

export type ActionName = keyof typeof ACTIONS
