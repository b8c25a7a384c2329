import type { ChildProcess } from 'node:child_process'
import { closeSync, mkdirSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Arch } from '../../../scripts/package/arches.ts'
import { readUnitSettings } from '../../kit/read-unit.ts'
import type { ExecOptions, ExecResult } from '../command.ts'
import { HOST_KINDS, type HostKind, type HostKindName } from '../host-kinds.ts'
import { openLab, type Lab, type LabSpec } from '../lab.ts'
import type { Host } from '../host.ts'
import { toUrlHost } from '../network.ts'
import { dialTcpOnce } from './port-probes.ts'
import { ensureSharedReleaseBuild } from './release.ts'

/** A lab with a coordinator and the CLI on its admin machine. */
export type DroverLab = {
  readonly lab: Lab
  /** The admin's directory, which holds the coordinator's data directory and log, and the CLI profile. */
  readonly adminDir: string
  readonly url: string
  /** Runs the CLI on the admin machine. A non-zero exit code doesn't throw. */
  readonly drover: (args: readonly string[], options?: ExecOptions) => Promise<ExecResult>
  /** Runs the CLI and returns its stdout. Throws with its output if it fails. */
  readonly must: (args: readonly string[], options?: ExecOptions) => Promise<string>
  /** Runs a join command on a host. */
  readonly enrol: (host: Host, line: string) => Promise<ExecResult>
  readonly startCoordinator: (moreEnv?: NodeJS.ProcessEnv) => Promise<void>
  /** Runs `drover-coordinator` with these arguments. Throws with its stderr if it fails. */
  readonly coordinatorCli: (...args: readonly string[]) => Promise<string>
  /** Simulates a coordinator crash with SIGKILL. */
  readonly killCoordinator: () => Promise<void>
  /**
   * Leaves the lab and coordinator running after this process exits. Returns an example command that runs the
   * CLI in the lab.
   */
  readonly keep: () => string
  readonly close: () => ReturnType<Lab['close']>
}

export type DroverLabSpec = {
  readonly name: string
  readonly hosts: readonly string[]
  readonly isReal: boolean
  readonly defaultRoute?: false
  /** The hosts start without the archives of K3S_IMAGES. */
  readonly images?: false
  /** Defaults to debian-12. */
  readonly kind?: HostKindName
  /** Extra Debian packages to preinstall on all hosts. */
  readonly installed?: readonly string[]
  /** The number of NICs per host. The second and third are on host-only networks. */
  readonly nics?: 2 | 3
  /** Another architecture whose hosts the coordinator can enrol. */
  readonly otherArch?: Arch
  readonly say?: (line: string) => void
}

/** The admin and outside machines reach the hosts through the first bridge. */
export const BRIDGES = [
  { name: 'br0', address: '10.0.0.1/24' },
  { name: 'br1', address: '10.10.0.1/24' },
  { name: 'br2', address: '10.20.0.1/24' },
] as const

const NODE_OPTIONS = readUnitSettings('drover-coordinator').options

const labOf = (spec: DroverLabSpec): LabSpec => {
  const kind: HostKind = HOST_KINDS[spec.kind ?? 'debian-12']
  const bridges = spec.nics === undefined ? null : BRIDGES.slice(0, spec.nics)
  return {
    ...kind.lab,
    ...(bridges === null ? {} : { bridges }),
    name: spec.name,
    hosts: spec.hosts.map((name) => ({
      ...kind.host,
      name,
      ...(bridges === null ? {} : { nics: bridges.map(({ name: bridge }) => ({ bridge })) }),
      node: !spec.isReal,
      k3sReal: spec.isReal,
      ...(spec.images === false ? { images: false } : {}),
      ...(spec.defaultRoute === false ? { defaultRoute: false } : {}),
      ...(spec.installed === undefined ? {} : { installed: spec.installed }),
    })),
    ...(spec.say === undefined ? {} : { say: spec.say }),
  }
}

/** Boots fresh hosts, starts a coordinator from a release build on the admin machine, and logs the CLI in. */
export const openDroverLab = async (spec: DroverLabSpec): Promise<DroverLab> => {
  const adminDir = mkdtempSync(join(tmpdir(), 'drover-admin-'))
  const opening = openLab(labOf(spec))
  const [opened, built] = await Promise.allSettled([
    opening,
    ensureSharedReleaseBuild(join(adminDir, 'out'), spec.say, spec.otherArch),
  ])
  if (opened.status === 'rejected') throw opened.reason
  if (built.status === 'rejected')
    return opened.value.close().then(() => Promise.reject(built.reason as Error))
  const lab = opened.value
  const folder = built.value
  const dataDir = join(adminDir, 'coordinator')
  mkdirSync(dataDir, { mode: 0o700 })
  const url = `https://${toUrlHost(lab.admin.address)}:8443`
  const env = { DROVER_HOME: dataDir, DROVER_PROFILE: join(adminDir, 'profile.json') }
  const node = join(folder, 'node')
  let running: ChildProcess | null = null
  const drover: DroverLab['drover'] = (args, options = {}) =>
    lab.admin.exec([join(folder, 'drover'), ...args], {
      ...options,
      env: { ...env, DROVER_COMPILE_CACHE: join(adminDir, 'compile-cache'), ...options.env },
    })
  const must: DroverLab['must'] = async (args, options) => {
    const done = await drover(args, options)
    if (done.code === 0) return done.stdout
    throw new Error(`drover ${args.join(' ')}: exit ${String(done.code)}\n${done.stdout}${done.stderr}`)
  }
  const startCoordinator: DroverLab['startCoordinator'] = async (moreEnv) => {
    const log = join(adminDir, 'coordinator.log')
    const file = openSync(log, 'a')
    running = lab.spawnAdmin([node, ...NODE_OPTIONS, join(folder, 'coordinator.mjs'), 'serve'], {
      env: { ...process.env, ...env, ...moreEnv },
      stdio: ['ignore', file, file],
      detached: true,
    })
    closeSync(file)
    // Wait for the port before trying the CLI, because starting the CLI costs far more CPU than a TCP probe.
    const isUp = async (): Promise<boolean> =>
      (await dialTcpOnce(lab.admin, lab.admin.address, 8443)) === 'open' &&
      (await drover(['get', 'hosts', '-o', 'name'])).code === 0
    await awaitUp(isUp, running, log)
  }
  const coordinatorCli: DroverLab['coordinatorCli'] = async (...args) => {
    const { code, stdout, stderr } = await lab.admin.exec([node, join(folder, 'coordinator.mjs'), ...args], {
      env,
    })
    if (code !== 0) throw new Error(`drover-coordinator ${args.join(' ')}: ${stderr}`)
    return stdout
  }
  const login = drover(['login'], { stdin: await coordinatorCli('init', '--advertise', url) })
  await Promise.all([startCoordinator(), login])
  return {
    lab,
    adminDir,
    url,
    drover,
    must,
    startCoordinator,
    coordinatorCli,
    enrol: (host, line) => host.exec(['sh', '-c', line], { timeoutMs: 300_000 }),
    keep: () => {
      running?.unref()
      lab.keep()
      return `DROVER_PROFILE=${env.DROVER_PROFILE} npm run lab -- --lab ${spec.name} exec admin ${node} ${join(folder, 'drover.cjs')} status`
    },
    killCoordinator: async () => {
      const child = running
      if (child === null || child.exitCode !== null) return
      const exited = new Promise((resolve) => void child.once('exit', resolve))
      child.kill('SIGKILL')
      await exited
    },
    close: async () => {
      const left = await lab.close()
      rmSync(adminDir, { recursive: true, force: true })
      return left
    },
  }
}

const STARTUP_TIMEOUT_MS = 120_000

/** Waits until the CLI gets a response from the coordinator. */
const awaitUp = async (isUp: () => Promise<boolean>, child: ChildProcess, log: string): Promise<void> => {
  const startedAt = performance.now()
  for (;;) {
    if (child.exitCode !== null)
      throw new Error(`the coordinator ended: ${readFileSync(log, 'utf8').slice(-2000)}`)
    if (await isUp().catch(() => false)) return
    if (performance.now() - startedAt > STARTUP_TIMEOUT_MS)
      throw new Error(`the coordinator isn't responding: ${readFileSync(log, 'utf8').slice(-2000)}`)
    await new Promise((resolve) => void setTimeout(resolve, 100))
  }
}
