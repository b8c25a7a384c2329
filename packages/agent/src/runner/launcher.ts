import type { StepKind } from '@drover/protocol'
import { YIELD_TO_K3S } from '../core/linux/unit-properties.ts'
import { runAsUnit, stepUnitName } from '../host/transient-units.ts'
import type { ToolsWriter } from '../host/tools.ts'
import { isUnitStopped, type UnitsReader } from '../host/units.ts'
import type { AttemptId } from './journal.ts'
import { type FolderWatch, watchFolder } from './watch-folder.ts'

/** How to start one of the commands of `children.cjs`. */
type ChildInvocation = {
  /** Node and its arguments. */
  readonly command: readonly [string, ...string[]]
  readonly env: Readonly<Record<string, string>>
}

/**
 * Returns the invocation of a short-lived child. Most of its CPU time goes into loading the program, which a
 * compile cache and a larger young generation halve. Without its upper limit, the young generation would
 * double the memory of a step that walks many files.
 */
export const childInvocation = (program: string, args: readonly string[]): ChildInvocation => ({
  command: [process.execPath, '--min-semi-space-size=8', '--max-semi-space-size=8', program, ...args],
  env: { DROVER_COMPILE_CACHE: '/run/drover/compile-cache' },
})

/**
 * Starts the child process that executes an order, and checks whether it is still running. The child outlives
 * the agent.
 */
export type Launcher = {
  readonly start: (id: AttemptId, limitMs: number, kind?: StepKind) => Promise<void>
  readonly isRunning: (id: AttemptId) => Promise<boolean>
  /** Watches the folder that the children write to. Without it, a running child is polled. */
  readonly watch?: (folder: string) => FolderWatch
}

const UNIT_PROPERTIES = [
  'KillMode=control-group',
  'WorkingDirectory=/',
  'UMask=0077',
  'LimitCORE=0',
  'OOMPolicy=stop',
] as const

/**
 * Restrictions on every step, whatever its order says. Options that give the unit a private file system view
 * can't be used, because steps must write, mount and unmount on the host itself.
 */
const HARDENING_PROPERTIES = [
  'LockPersonality=yes',
  'RestrictRealtime=yes',
  'SystemCallArchitectures=native',
  'SystemCallFilter=~@clock @reboot @swap @raw-io @obsolete @cpu-emulation',
  'SystemCallErrorNumber=EPERM',
  'RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6 AF_NETLINK AF_PACKET',
  'CapabilityBoundingSet=~CAP_SYS_TIME CAP_SYS_BOOT CAP_SYS_RAWIO CAP_SYS_PACCT CAP_WAKE_ALARM CAP_MAC_ADMIN CAP_MAC_OVERRIDE CAP_AUDIT_CONTROL',
] as const

/** Runs steps as transient systemd units. `program` is the path of children.cjs. */
export const createUnitLauncher = (
  host: { readonly tools: Pick<ToolsWriter, 'read' | 'change'>; readonly units: Pick<UnitsReader, 'state'> },
  program: string,
): Launcher => ({
  start: (id, limitMs, kind) => {
    const { command, env } = childInvocation(program, ['run-step', id.order, String(id.attempt)])
    return runAsUnit(host.tools, {
      unit: stepUnitName(id),
      options: [
        '--collect',
        ...Object.entries(env).map(([name, value]) => `--setenv=${name}=${value}` as const),
      ],
      properties: [
        ...UNIT_PROPERTIES,
        // k3s.start keeps its full CPU share, because the step mostly waits and any delay in it holds up the
        // next host.
        ...(kind === 'k3s.start' ? [] : ([YIELD_TO_K3S] as const)),
        ...HARDENING_PROPERTIES,
        `RuntimeMaxSec=${String(Math.ceil(limitMs / 1000))}`,
      ],
      command,
    })
  },
  watch: watchFolder,
  isRunning: async (id) => !isUnitStopped(await host.units.state(stepUnitName(id))),
})
