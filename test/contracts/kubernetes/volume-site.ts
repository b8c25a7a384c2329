// The real CLI, coordinator, steps and restic on a real API server. The cluster `home` has the server node-1
// and the agent node-2, on which new pods start.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { afterAll, afterEach, beforeAll, beforeEach, expect } from 'vitest'
import { runCliAgainst } from '../../kit/cli/connected-io.ts'
import { useVolumeSite } from '../../kit/coordinator/volume-site.ts'
import { startCluster, type TestCluster } from '../../kit/kubernetes/cluster.ts'
import { type Claim, isReady, type Pod, type Volume } from '../../kit/kubernetes/objects.ts'
import { hasKubernetes } from '../../kit/kubernetes/programs.ts'
import { folderOfVolume, nodeOfVolume } from '../../kit/kubernetes/provisioner.ts'
import { until } from '../../kit/kubernetes/until.ts'
import { findRestic } from '../../kit/restic.ts'

export const CLAIMS = '/api/v1/namespaces/default/persistentvolumeclaims'
export const PODS = '/api/v1/namespaces/default/pods'
const NODES = ['node-1', 'node-2']

export const canRunVolumeSite = (tests: string): boolean =>
  hasKubernetes(tests) && findRestic() !== null && process.getuid?.() === 0

/** Runs the command on this machine, with the variables in the pod's file. */
const EXEC = 'folder=$1; while [ "$2" != -- ]; do shift; done; . "$folder/$1"; shift 2; exec "$@"'

export const claimOf = (name: string, spec: object = {}, metadata: object = {}) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name, ...metadata },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...spec },
})

export const podSpecOf = (image: string, claims: readonly string[], more: Record<string, unknown> = {}) => {
  const volumes = [
    ...claims.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } })),
    ...((more['volumes'] ?? []) as { name: string }[]),
  ]
  const volumeMounts = volumes.map(({ name }) => ({ name, mountPath: `/${name}` }))
  return { containers: [{ name: image, image, volumeMounts }], ...more, volumes }
}

export const deploymentOf = (name: string, spec: object, replicas = 1) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name },
  spec: {
    replicas,
    selector: { matchLabels: { app: name } },
    template: { metadata: { labels: { app: name } }, spec },
  },
})

const actionsOf = (site: ReturnType<typeof useVolumeSite>, state: { readonly cluster: TestCluster }) => ({
  /**
   * Runs a command line while the coordinator and the hosts work, checks its exit code, and returns its
   * output.
   */
  run: async (line: string, expectedCode = 0): Promise<string> => {
    const { coordinator } = site.fixture
    const onSleep = async (): Promise<void> => {
      await delay(200)
      const isBusy = [...coordinator.context.state.orders.values()].some(({ endedAt }) => endedAt === null)
      coordinator.clock.advance(isBusy ? 0 : 2000)
    }
    // A real API server needs longer than a scripted host.
    const { hostWaitTimeoutMs } = coordinator.context
    Object.assign(coordinator.context, { hostWaitTimeoutMs: 10_000 })
    let isOver = false
    const target = { coordinator, token: await coordinator.token('admin'), onSleep }
    const command = runCliAgainst(target, line.replace(/^drover /, '').split(' ')).finally(
      () => (isOver = true),
    )
    await site.runUntil(() => isOver)
    Object.assign(coordinator.context, { hostWaitTimeoutMs })
    const { code, out, err } = await command
    expect(code, `${out}${err}`).toBe(expectedCode)
    return `${out}${err}`.replaceAll(/\s+/g, ' ')
  },
  /** Runs `create` while only node-2 takes pods, and waits for them. */
  deploy: async (create: readonly object[] | (() => Promise<unknown>)): Promise<void> => {
    const { cluster } = state
    await cluster.kubectl('cordon node-1')
    await (typeof create === 'function' ? create() : cluster.apply(create))
    await until('the pods and claims are ready', async () => {
      const pods = await cluster.list<Pod>(PODS)
      const claims = await cluster.list<Claim>(CLAIMS)
      return pods.length > 0 && pods.every(isReady) && claims.every(({ status }) => status.phase === 'Bound')
    })
    await cluster.kubectl('uncordon node-1')
    site.fixture.coordinator.clock.advance(1000)
  },
  /** Returns a claim's volume, its Node, and its folder on this machine. */
  placeOf: async (claim: string) => {
    const { cluster } = state
    const name = (await cluster.get<Claim>(`${CLAIMS}/${claim}`))?.spec.volumeName ?? ''
    const volume = (await cluster.get<Volume>(`/api/v1/persistentvolumes/${name}`)) as Volume
    const node = nodeOfVolume(volume) ?? ''
    return { volume: name, node, folder: `${cluster.hostOf(node).root}${folderOfVolume(volume)}` }
  },
})

/** Each test gets a new coordinator, and the namespace `default` is emptied after it. */
export const useKubernetesVolumeSite = () => {
  const state = { cluster: undefined as unknown as TestCluster, pods: '' }
  beforeAll(async () => {
    state.cluster = await startCluster(NODES)
    state.pods = mkdtempSync(join(tmpdir(), 'drover-pods-'))
  })
  afterAll(async () => {
    await state.cluster.stop()
    rmSync(state.pods, { recursive: true, force: true })
  })
  const site = useVolumeSite(findRestic())
  let ownRoots = site.roots
  beforeEach(() => {
    const hosts = NODES.map((name) => state.cluster.hostOf(name))
    ownRoots = site.roots
    site.roots = Object.fromEntries(NODES.map((name, at) => [name, hosts[at].root]))
    site.kubernetes = {
      hostOf: (root) => hosts[hosts.findIndex((one) => one.root === root)].host,
      kubectl: ['sh', '-c', EXEC, 'sh', state.pods],
    }
  })
  afterEach(async () => {
    site.roots = ownRoots
    for (const { metadata } of await state.cluster.list(CLAIMS))
      await state.cluster.send('PATCH', `${CLAIMS}/${metadata.name}`, { metadata: { finalizers: null } })
    await state.cluster.kubectl('delete all,pvc,secret --all --cascade=foreground')
  })
  return Object.assign(state, { site }, actionsOf(site, state))
}
