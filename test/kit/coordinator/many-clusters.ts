import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Problem, type RouteName, ROUTES, routeUrl } from '@drover/protocol'
import type { RouteInput } from '@drover/protocol/routes'
import { CliError } from '../../../packages/cli/src/cli-error.ts'
import type { Client } from '../../../packages/cli/src/client/client.ts'
import { runCli } from '../../../packages/cli/src/program.ts'
import type { Rollout } from '../../../packages/coordinator/src/core/rollouts/rollout.ts'
import { reconcileCluster } from '../../../packages/coordinator/src/clusters/reconciler/reconcile-cluster.ts'
import { advanceRollouts } from '../../../packages/coordinator/src/automation/rollouts/advance-rollouts.ts'
import { requireRollout } from '../../../packages/coordinator/src/automation/rollouts/save-rollout.ts'
import { TEMPLATE_TASK } from '../../../packages/coordinator/src/automation/templates/reconcile-targets.ts'
import { runTask } from '../../../packages/coordinator/src/fleet/task-runner.ts'
import { createFakeIo } from '../cli/fake-io.ts'
import { callApi } from './call-api.ts'
import { startTestCoordinator, type TestCoordinator, type TestCoordinatorOptions } from './coordinator.ts'
import { connectHost, disconnectHost, enrolHost, makeScriptedHost, processOrders } from './scripted-host.ts'
import type { ScriptedHost, ScriptedNodes } from './scripted-host-types.ts'
import { EVALUATE_TEMPLATES_TASK } from '../../../packages/coordinator/src/automation/templates/evaluate-templates.ts'
import { SETTLED_HEALTH_TASK } from '../../../packages/coordinator/src/automation/rollouts/record-settled-health.ts'

/** A scripted host that is the only server of the cluster `name`. */
export type EdgeSite = { readonly name: string; readonly host: ScriptedHost; readonly nodes: ScriptedNodes }

export type CliResult = { readonly code: number; readonly out: string; readonly err: string }

/** A line for a spec that makes k3s restart with another setting. */
export const A_CHANGE = 'options: { kubelet-arg: [max-pods=200] }\n'

export const edgeSpecOf = (name: string, more = ''): string => `cluster: ${name}
k3s: { version: v1.36.2+k3s1, origin: file, sha256: { amd64: ${'a'.repeat(64)} } }
servers: { names: [${name}-host] }
network: { node: 10.0.0.0/16 }
snapshots: false
${more}`

const STEP_MS = 15_000

/** The coordinator's refusals, for which the real client exits with 3. */
const REFUSALS = /^(?:forecast\.|auth\.forbidden|resource\.conflict|spec\.stale)/

/**
 * A test coordinator with one scripted host for each of the clusters `edge-1`, `edge-2` and so on, and a
 * folder for their specs. Commands run against the real routes, and time passes while they sleep.
 */
export class ManyClusters {
  coordinator: TestCoordinator
  admin = ''
  readonly sites: readonly EdgeSite[]
  readonly folder: string
  readonly #offline = new Set<string>()
  readonly #options: TestCoordinatorOptions

  private constructor(coordinator: TestCoordinator, count: number, options: TestCoordinatorOptions) {
    this.coordinator = coordinator
    this.#options = options
    this.folder = join(coordinator.root, 'specs')
    this.sites = Array.from({ length: count }, (_, index) => {
      const name = `edge-${String(index + 1)}`
      const ip = `10.0.${String(1 + (index >> 7))}.${String(1 + (index % 128))}`
      return { name, host: makeScriptedHost({ name: `${name}-host`, ip }), nodes: {} }
    })
  }

  /** Enrols the hosts and writes the specs, but creates no cluster. */
  static async enrol(count: number, options: TestCoordinatorOptions = {}): Promise<ManyClusters> {
    const fleet = new ManyClusters(await startTestCoordinator(options), count, options)
    const expiresAt = fleet.coordinator.clock.now() + 365 * 86_400_000
    fleet.admin = await fleet.coordinator.token('admin', { expiresAt })
    for (const { host } of fleet.sites) await enrolHost(fleet.coordinator, host)
    fleet.writeSpecs()
    return fleet
  }

  /** Also creates the clusters, and lets the coordinator's start pass. */
  static async create(count: number, options: TestCoordinatorOptions = {}): Promise<ManyClusters> {
    const fleet = await ManyClusters.enrol(count, options)
    const { code, out, err } = await fleet.apply('--canary', '0', '--wave-size', '100%', '--wait')
    if (code !== 0) throw new Error(`${out}${err}`)
    await fleet.step(200_000)
    for (const { host } of fleet.sites) host.ledger.length = 0
    fleet.coordinator.hub.sent.clear()
    return fleet
  }

  site(name: string): EdgeSite {
    const found = this.sites.find((site) => site.name === name)
    if (found === undefined) throw new Error(`no cluster ${name}`)
    return found
  }

  /** Replaces the folder's contents with one spec for each cluster. */
  writeSpecs(more = ''): void {
    rmSync(this.folder, { recursive: true, force: true })
    mkdirSync(this.folder)
    for (const { name } of this.sites) this.write(`${name}.yaml`, edgeSpecOf(name, more))
  }

  write(file: string, text: string): string {
    writeFileSync(join(this.folder, file), text)
    return join(this.folder, file)
  }

  async disconnect(name: string): Promise<void> {
    this.#offline.add(name)
    await disconnectHost(this.coordinator, this.site(name).host)
  }

  async connect(name: string): Promise<void> {
    const { host, nodes } = this.site(name)
    this.#offline.delete(name)
    await connectHost(this.coordinator, host, nodes)
  }

  /** Stops the coordinator and starts another on its data. The hosts reconnect `reconnectMs` later. */
  async restart(reconnectMs = 60_000): Promise<void> {
    const { root, clock } = this.coordinator
    await this.coordinator.stop()
    this.coordinator = await startTestCoordinator({ ...this.#options, root, clock })
    await this.step(reconnectMs)
    for (const { name } of this.sites) if (!this.#offline.has(name)) await this.connect(name)
  }

  /**
   * Lets time pass. The hosts' add-ons become ready, the hosts run their orders and report, and the
   * coordinator reconciles and advances rollouts.
   */
  async step(ms = STEP_MS): Promise<void> {
    const { context, clock } = this.coordinator
    clock.advance(ms)
    for (const { host, nodes } of this.sites) {
      for (const manifest of Object.values(host.facts.manifests))
        Object.assign(manifest, { applied: true, ready: true })
      await processOrders(this.coordinator, host, nodes)
    }
    for (const name of context.state.clusters.keys())
      await context.withLock(() => reconcileCluster(context, name))
    await advanceRollouts(context, new AbortController().signal)
    for (const task of [SETTLED_HEALTH_TASK, TEMPLATE_TASK, EVALUATE_TEMPLATES_TASK])
      await runTask(context, task)
  }

  read(id: string): Promise<Rollout> {
    return requireRollout(this.coordinator.context, id)
  }

  async until(id: string, condition: (rollout: Rollout) => boolean): Promise<Rollout> {
    for (let steps = 0; steps < 500; steps += 1) {
      const rollout = await this.read(id)
      if (condition(rollout)) return rollout
      await this.step()
    }
    throw new Error(`the rollout didn't get there: ${JSON.stringify(await this.read(id)).slice(0, 4000)}`)
  }

  /** Returns the clusters whose k3s was restarted, with one entry for each restart. */
  restarted(): readonly string[] {
    return this.sites.flatMap(({ name, host }) =>
      host.ledger.filter(({ kind }) => kind === 'k3s.start').map(() => name),
    )
  }

  apply(...flags: readonly string[]): Promise<CliResult> {
    return this.cli(['apply', '-f', this.folder, '--yes', ...flags])
  }

  async cli(argv: readonly string[], token = this.admin, input = ''): Promise<CliResult> {
    const io = createFakeIo({ input })
    const call = async (name: RouteName, request: RouteInput<RouteName> = {}): Promise<unknown> => {
      const body = 'body' in request ? request.body : undefined
      const line = `${ROUTES[name].method} ${routeUrl(name, request)}` as const
      const { status, json, text } = await callApi(this.coordinator, line, { token, body })
      if (status < 400) return JSON.parse(text)
      const problem = json as Problem
      throw new CliError(REFUSALS.test(problem.code) ? 3 : 1, problem.message, problem)
    }
    const client = { ...io.client(), call } as Client
    const code = await runCli(argv, {
      ...io,
      now: this.coordinator.clock.now,
      client: () => client,
      sleep: () => this.step(),
    })
    const shorten = (text: string): string => text.replaceAll(`${this.folder}/`, '')
    return { code, out: shorten(io.said.out), err: shorten(io.said.err) }
  }
}

/** Returns the first rollout ID in a command's output. */
export const rolloutIdIn = ({ out, err }: CliResult): string => {
  const [id] = /ro-[a-z2-7]{16}/.exec(out) ?? []
  if (id === undefined) throw new Error(`no rollout in: ${out}${err}`)
  return id
}
