import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { advanceRollouts } from '../../../packages/coordinator/src/automation/rollouts/advance-rollouts.ts'
import { isDbRestoreUnconfirmed } from '../../../packages/coordinator/src/fleet/state/recovery.ts'
import { AUTO_APPROVING_TASKS } from '../../../packages/coordinator/src/automation/policies/tasks.ts'
import { runTask } from '../../../packages/coordinator/src/fleet/task-runner.ts'
import { runCliAgainst } from '../cli/connected-io.ts'
import { callApi } from '../coordinator/call-api.ts'
import { createTestClock } from '../coordinator/clock.ts'
import { startTestCoordinator, type TestCoordinator } from '../coordinator/coordinator.ts'
import { connectHost, enrolHost, makeScriptedHost } from '../coordinator/scripted-host.ts'
import type { ScriptedHost, ScriptedNodes } from '../coordinator/scripted-host-types.ts'
import { runMaintainedHosts, type World } from '../coordinator/maintenance-site.ts'

/** `edge` has one server, and is the canary of rollouts. `home` has three, and a spare. */
export const CLUSTERS = ['edge', 'home'] as const
export type ClusterName = (typeof CLUSTERS)[number]

const HOST_COUNTS = { edge: 1, home: 4 } as const
const SECRET_FILE = 'files: [{ path: /etc/rancher/k3s/client.key, content: "${secret:key}" }]\n'

/** Each change has a number of its own, which the hosts get as their pod limit. */
export const specOf = (
  cluster: ClusterName,
  change: number,
  hasSecret = false,
): string => `cluster: ${cluster}
k3s: { version: v1.36.2+k3s1, origin: file, sha256: { amd64: ${'a'.repeat(64)} } }
servers: { select: { site: ${cluster} }, count: ${cluster === 'home' ? '3' : '1'} }
network: { node: 10.0.0.0/24 }
snapshots: false
upgrade: { window: 00:00-23:59 }
options: { kubelet-arg: [max-pods=${String(change)}] }
${cluster === 'home' ? 'repair: { after: 15m }\n' : ''}${hasSecret ? SECRET_FILE : ''}`

export const FIRST_CHANGE = 100

/** Scripted hosts and a coordinator with its real routes, policies and rollouts. */
export class ModelSite {
  coordinator: TestCoordinator
  token = ''
  readonly hosts: readonly ScriptedHost[]
  readonly nodes: Record<ClusterName, ScriptedNodes>
  readonly lost = new Set<ScriptedHost>()
  readonly #world: World = { log: [], stuck: new Set(), boots: new Map() }

  private constructor(
    coordinator: TestCoordinator,
    hosts: readonly ScriptedHost[],
    nodes: ModelSite['nodes'],
  ) {
    this.coordinator = coordinator
    this.hosts = hosts
    this.nodes = nodes
  }

  /** Creates the clusters and stops the coordinator. Use the result only through `copy`. */
  static async createTemplate(): Promise<ModelSite> {
    const hosts = CLUSTERS.flatMap((site, at) =>
      Array.from({ length: HOST_COUNTS[site] }, (_, index) =>
        makeScriptedHost({
          name: `${site}-${String(index + 1)}`,
          ip: `10.0.0.${String(21 - 10 * at + index)}`,
          labels: { site },
        }),
      ),
    )
    const site = new ModelSite(await startTestCoordinator(), hosts, { edge: {}, home: {} })
    site.token = await site.coordinator.token('admin', { expiresAt: site.coordinator.clock.now() + 3e10 })
    for (const host of hosts) await enrolHost(site.coordinator, host)
    for (const cluster of CLUSTERS)
      await site.cli('apply', '-f', site.writeSpec(cluster, specOf(cluster, FIRST_CHANGE)), '--yes')
    await site.settle()
    await site.api('POST /api/v1/recovery-keys', {})
    await site.coordinator.stop()
    return site
  }

  async copy(): Promise<ModelSite> {
    const root = mkdtempSync(join(tmpdir(), 'drover-model-'))
    cpSync(this.coordinator.root, root, { recursive: true })
    const clock = createTestClock(this.coordinator.clock.now())
    const hosts = this.hosts.map((host) => ({
      ...host,
      ledger: [],
      outbox: new Map(),
      probed: new Set<string>(),
    }))
    const site = new ModelSite(
      await startTestCoordinator({ root, clock }),
      hosts,
      structuredClone(this.nodes),
    )
    site.token = this.token
    await site.connect()
    // Rollouts wait while hosts may still be reconnecting.
    await site.tick(200_000)
    return site
  }

  /** Removes a template's data. */
  remove(): void {
    rmSync(this.coordinator.root, { recursive: true, force: true })
  }

  get state(): TestCoordinator['context']['state'] {
    return this.coordinator.context.state
  }

  /** The folder of specs. */
  get folder(): string {
    return join(this.coordinator.root, 'specs')
  }

  clusterOf = ({ labels }: ScriptedHost): ClusterName => labels['site'] as ClusterName

  /** Returns a cluster's members that aren't lost. */
  membersOf(cluster: ClusterName): readonly ScriptedHost[] {
    const roles = this.state.clusters.get(cluster)?.resolved.roles ?? {}
    return this.hosts.filter((host) => Object.hasOwn(roles, host.id) && !this.lost.has(host))
  }

  writeSpec(cluster: ClusterName, text: string): string {
    mkdirSync(this.folder, { recursive: true })
    writeFileSync(join(this.folder, `${cluster}.yaml`), text)
    return join(this.folder, `${cluster}.yaml`)
  }

  api(line: Parameters<typeof callApi>[1], body?: unknown): ReturnType<typeof callApi> {
    return callApi(this.coordinator, line, { token: this.token, body })
  }

  cli(...argv: string[]): ReturnType<typeof runCliAgainst> {
    return runCliAgainst(this, argv)
  }

  async connect(): Promise<void> {
    for (const host of this.hosts)
      if (!this.lost.has(host)) await connectHost(this.coordinator, host, this.nodes[this.clusterOf(host)])
  }

  /** Lets the hosts run what they were sent, and report. */
  async report(): Promise<void> {
    for (const cluster of CLUSTERS) {
      const hosts = this.hosts.filter((host) => this.clusterOf(host) === cluster && !this.lost.has(host))
      const site = { hosts, nodes: this.nodes[cluster] }
      await runMaintainedHosts({ coordinator: this.coordinator, site }, this.#world)
    }
  }

  /** Lets time pass, and runs the policies, the rollouts, the reconciler and the hosts once each. */
  async tick(ms = 1000): Promise<void> {
    const { context, clock, plan } = this.coordinator
    clock.advance(ms)
    if (ms > 1000) await this.report()
    // A spare counts only with a recent inventory, which it sends as it connects.
    for (const host of ms > 60_000 ? this.hosts : [])
      if (host.facts.claim === null && !this.lost.has(host)) await connectHost(this.coordinator, host)
    for (const task of AUTO_APPROVING_TASKS) await runTask(context, task)
    if (!isDbRestoreUnconfirmed(context.state)) await advanceRollouts(context, new AbortController().signal)
    await plan()
    await this.report()
  }

  /** Ticks until no run makes progress. */
  async settle(): Promise<void> {
    const countOrders = (): number => this.hosts.reduce((sum, { ledger }) => sum + ledger.length, 0)
    const isActive = (): boolean =>
      [...this.state.runs.values()].some(({ state }) => ['running', 'waiting'].includes(state.kind))
    for (let quiet = 0; quiet < 3;) {
      const before = countOrders()
      await this.tick(quiet === 0 ? 1000 : 10_000)
      if (!isActive()) return
      quiet = countOrders() === before ? quiet + 1 : 0
    }
  }
}
