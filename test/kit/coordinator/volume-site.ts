import { mkdirSync, readdirSync, statfsSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { Json, Order } from '@drover/protocol'
import type { InspectionParams } from '@drover/protocol/inspections'
import { type Claim, claimNameOf, type ClusterVolumesResponse, type Volume } from '@drover/protocol/volumes'
import { afterEach, beforeEach } from 'vitest'
import { inspectCluster } from '../../../packages/agent/src/inventory/inspections/index.ts'
import { createCopyReconciler } from '../../../packages/coordinator/src/backups/host-copies/reconcile-copies.ts'
import { createVolumeTask } from '../../../packages/coordinator/src/backups/tasks/volume-task.ts'
import { volumeStatesOf } from '../../../packages/coordinator/src/backups/volumes/volume-state.ts'
import { saveGracePeriods } from '../../../packages/coordinator/src/backups/retention/grace-periods.ts'
import { readWorkloads } from '../../../packages/coordinator/src/clusters/workloads/read-workloads.ts'
import type { HostRow } from '../../../packages/coordinator/src/store/hosts.ts'
import { createFakeHostDir, fakeHostAt, removeFakeHostDir } from '../../contracts/step/step-case.ts'
import { STORAGE } from '../../contracts/step/volume-cases.ts'
import { runCliAgainst } from '../cli/connected-io.ts'
import { connectAllHosts, SMALL_SPEC } from './drive.ts'
import { enableInspections } from './inspecting-host.ts'
import { processOrders, unstartedOrdersOf } from './scripted-host.ts'
import type { ScriptedHost } from './scripted-host-types.ts'
import { useBackups } from './use-backups.ts'
import { type Hooks, type SiteFixture, useSite } from './use-site.ts'
import { cacheRestic, executeVolumeOrder, REAL_STEPS, type RealKubernetes } from './volume-host.ts'
import { createUploadTask } from '../../../packages/coordinator/src/backups/tasks/replicator.ts'

export const buildClaim = (name: string, more: Partial<Claim> = {}, uid = '1'): Claim => ({
  template: {
    namespace: 'shop',
    name,
    labels: { app: name },
    annotations: {},
    storageClass: 'local-path',
    capacity: '1Gi',
    accessModes: ['ReadWriteOnce'],
    reclaimPolicy: 'Delete',
  },
  uid: `${name}-${uid}`,
  isDeleting: false,
  volume: {
    name: `pvc-${name}-${uid}`,
    local: { node: 'node-2', path: `${STORAGE}/${name}` },
    restore: null,
  },
  pods: 0,
  barePod: null,
  ...more,
})

const initialState = () => ({
  claims: new Map<string, Claim>(),
  hasStopped: false,
  kubectlFilter: '',
  hostFreeBytes: undefined as number | undefined,
  addedBytes: 0,
  beforeCopiedFile: undefined as (() => void) | undefined,
  whileReading: undefined as (() => void) | undefined,
  /** Steps of this kind report their progress, and never end. */
  hanging: null as { readonly kind: string; readonly detail: () => string } | null,
  /** Called before a host runs a step. */
  before: (_order: Order): unknown => undefined,
  /** These steps only report their success, although others of their kind really run. */
  fakes: (_order: Order): boolean => false,
  /** The hosts answer this inspection with an error. */
  failingInspection: undefined as string | undefined,
  kubernetes: undefined as RealKubernetes | undefined,
  /** The hosts' folders, by name. */
  roots: {} as Record<string, string>,
  task: createVolumeTask(),
  uploads: createUploadTask(),
  stop: new AbortController(),
})
type Site = ReturnType<typeof initialState> & {
  readonly fixture: SiteFixture
  readonly restic: string | null
}

/** Each claim has a ready pod of its own, which fits on the first Node. */
const groupsOf = ({ claims, nodes }: InspectionParams<'claim-pods'>) =>
  claims.map((claim) => ({ claims: [claim], node: nodes[0] ?? null, unready: null }))

const inspect = (site: Site, name: string, topic: string, params: Json) => {
  if (topic === site.failingInspection) return new Error('Input/output error')
  if (site.kubernetes !== undefined)
    return inspectCluster(site.kubernetes.hostOf(site.roots[name]), topic, params)
  if (topic === 'volume-size' || topic === 'other-files')
    return inspectCluster(fakeHostAt(site.roots[name]), topic, params)
  const only = (params as { only?: Claim['template'] | null }).only ?? null
  const claims = [...site.claims.values()].filter(({ template }) => (only ?? template).name === template.name)
  if (topic === 'claims') return { claims, hasMore: false, hasStopped: site.hasStopped }
  if (topic === 'claim-pods') return { groups: groupsOf(params as InspectionParams<'claim-pods'>) }
  return topic === 'volume-folders' ? { missing: [] } : new Error('not simulated')
}

const listen = async (site: Site): Promise<void> => {
  const { coordinator } = site.fixture
  Object.assign(site, { task: createVolumeTask(), uploads: createUploadTask(), stop: new AbortController() })
  Object.assign(coordinator.context, { freeBytes: async () => 10 ** 15 })
  await coordinator.app.listen({ host: '127.0.0.1', port: 0 })
  for (const { id, name } of site.fixture.site.hosts)
    enableInspections(coordinator, id, (topic, params) => inspect(site, name, topic, params))
}

const reportHanging = ({ hanging, fixture }: Site, host: ScriptedHost): void => {
  const isHanging = ({ kind }: Order): boolean => kind === hanging?.kind
  const started = unstartedOrdersOf(fixture.coordinator, host).filter(isHanging)
  host.ledger.push(...started)
  for (const { id, attempt } of host.ledger.filter(isHanging))
    if (fixture.coordinator.context.state.orders.get(id)?.endedAt === null) {
      const detail = hanging?.detail() ?? ''
      host.outbox.set(id, { order: id, attempt, state: 'progress', phase: 'applying', detail, elapsedMs: 5 })
    }
}

const runOrders = async (site: Site, host: ScriptedHost): Promise<void> => {
  const { coordinator } = site.fixture
  reportHanging(site, host)
  for (const order of unstartedOrdersOf(coordinator, host)) {
    await site.before(order)
    const isReal = (site.kubernetes === undefined ? REAL_STEPS : /^(?:volume|workload)\./).test(order.kind)
    if (!isReal || site.fakes(order) || host.script(order) !== null) continue
    host.ledger.push(order)
    const own = { ...site, coordinator, root: site.roots[host.name] ?? '', signal: site.stop.signal }
    host.outbox.set(order.id, await executeVolumeOrder(own, order))
    return runOrders(site, host)
  }
  await processOrders(coordinator, host, site.fixture.site.nodes)
}

/** Runs the coordinator and the hosts until the condition holds. The clock advances 10 ms in each round. */
const runUntil = async (site: Site, condition: () => unknown): Promise<void> => {
  const reconcileCopies = createCopyReconciler()
  const deadline = Date.now() + (site.kubernetes === undefined ? 60_000 : 600_000)
  for (; !(await condition()); await delay(10)) {
    if (Date.now() > deadline) throw new Error(`never ${String(condition)}`)
    const { context, clock, plan } = site.fixture.coordinator
    const cluster = context.state.clusters.get('home')
    clock.advance(10)
    await reconcileCopies(context)
    await site.uploads.run(context, site.stop.signal)
    await plan()
    await readWorkloads(context)
    if (cluster !== undefined) await saveGracePeriods(context, cluster)
    if ('perCluster' in site.task && cluster !== undefined)
      await site.task.perCluster(context, cluster, site.stop.signal)
    for (const host of site.fixture.site.hosts) await runOrders(site, host)
  }
}

const setClaim = ({ claims, roots }: Site, claim: Claim): void => {
  claims.set(claimNameOf(claim.template), claim)
  mkdirSync(`${roots['node-2'] ?? ''}${STORAGE}/${claim.template.name}`, { recursive: true })
}

const actionsOf = (site: Site) => {
  const { fixture } = site
  const { api, live } = useBackups(fixture)
  const list = async (): Promise<ClusterVolumesResponse> =>
    (await api('GET /api/v1/clusters/home/volumes')).json as ClusterVolumesResponse
  const volume = async (name = 'data'): Promise<Volume> =>
    (await list()).volumes.find((one) => one.name === `shop/${name}`) as Volume
  return {
    api,
    list,
    volume,
    runUntil: (condition: () => unknown) => runUntil(site, condition),
    inspect: (host: string, topic: string, params: Json) => inspect(site, host, topic, params),
    setClaim: (claim: Claim) => setClaim(site, claim),
    /** Leaves the coordinator's disk this much room above its reserve. */
    leaveRoom: (bytes: number): void => {
      const { context } = fixture.coordinator
      const { blocks, bsize } = statfsSync(context.dataDir.root)
      Object.assign(context, { freeBytes: async () => Math.max(2 ** 28, 0.1 * blocks * bsize) + bytes })
    },
    /** Makes a host's Drover agent count as that of an earlier release. */
    setCapability: (name: string, capability: number): void => {
      const { hosts } = fixture.coordinator.context.state
      for (const host of hosts.values())
        if (host.name === name) (hosts as Map<string, HostRow>).set(host.id, { ...host, capability })
    },
    drover: async (line: string) =>
      runCliAgainst({ ...fixture, token: await fixture.coordinator.token('admin') }, line.split(' ')),
    apply: async (settings: string): Promise<void> => {
      fixture.admin = await fixture.coordinator.token('admin')
      await fixture.approve(await fixture.forecast(`${SMALL_SPEC}${settings}`))
      await fixture.until('done')
    },
    /** The codes of the cluster's findings about volumes, with their levels. */
    findings: async (): Promise<readonly string[]> =>
      ((await live())?.findings ?? []).flatMap(({ said: { code }, level }) =>
        code.includes('volume') ? [`${level} ${code}`] : [],
      ),
    /** Requests backups, and returns the claim `data` once they have ended. */
    backUp: async (): Promise<Volume> => {
      await api('POST /api/v1/clusters/home/volumes/backup', {})
      await runUntil(site, async () => (await list()).volumes.every(({ progress }) => progress === null))
      return volume()
    },
    /** Lets time pass, and returns the claim `data` once it has its next scheduled backup. */
    nextBackup: async (afterMs = 6 * 3_600_000): Promise<Volume> => {
      const newest = (await volume()).backups[0]?.id
      fixture.coordinator.clock.advance(afterMs)
      await runUntil(site, async () => (await volume()).backups[0]?.id !== newest)
      return volume()
    },
    /** Waits until the coordinator has no work left for the volumes. */
    awaitIdle: () => {
      let idleRounds = 0
      return runUntil(site, () => {
        const isIdle = [...volumeStatesOf(fixture.coordinator.context.state).values()].every(
          ({ work, copies }) => work === null && [...copies.values()].every(({ isSyncing }) => !isSyncing),
        )
        idleRounds = isIdle ? idleRounds + 1 : 0
        return idleRounds > 4
      })
    },
    awaitCopies: () =>
      runUntil(site, async () => {
        const { copies } = await list()
        return copies.length > 0 && copies.every(({ current }) => current)
      }),
    repository: (): string => {
      const folder = fixture.coordinator.context.dataDir.volumes
      return join(folder, readdirSync(folder)[0] ?? '')
    },
    /** Restarts the coordinator with a function of `restore-backup.ts`, and connects the hosts again. */
    restart: async (how: (restarted: SiteFixture) => Promise<unknown>): Promise<void> => {
      site.stop.abort()
      await how(fixture)
      await connectAllHosts(fixture.coordinator, fixture.site)
      await listen(site)
    },
  }
}

/**
 * Starts a listening coordinator before each test. The claims of its cluster `home` exist only in `claims`,
 * and their folders are on node-2. With `restic`, that program runs on both sides, which needs root.
 */
export const useVolumeSite = (restic: string | null = null, hooks: Hooks = { beforeEach, afterEach }) => {
  const site: Site = { ...initialState(), fixture: useSite(undefined, hooks), restic }
  hooks.beforeEach(async () => {
    Object.assign(site, initialState())
    await cacheRestic(site.fixture.coordinator, restic)
    for (const { name } of site.fixture.site.hosts) site.roots[name] = createFakeHostDir()
    setClaim(site, buildClaim('data'))
    await listen(site)
  })
  hooks.afterEach(() => {
    site.stop.abort()
    for (const root of Object.values(site.roots)) removeFakeHostDir(root)
  })
  return Object.assign(site, actionsOf(site))
}
