import { DroverError, type StepKind } from '@drover/protocol'
import { NONINTERACTIVE_ENV, type PackageCommand } from '../../core/linux/package-commands.ts'
import { parseLockFailure, parseLockWait } from '../../core/linux/package-output.ts'
import type { UnitProperty } from '../../core/linux/unit-properties.ts'
import type { HostWriter } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { poll } from '../../host/poll.ts'
import { runAsUnit } from '../../host/transient-units.ts'
import { isUnitStopped, type UnitState } from '../../host/units.ts'
import type { StepContext } from '../shared/step.ts'

/** A step's context with its time limits, in ms since the step began. */
export type PackageRun = Pick<StepContext<StepKind>, 'reportProgress' | 'signal' | 'elapsed'> & {
  readonly lockLimitMs: number
  readonly runLimitMs: number
}

/** How a command ended. `holder` is set if another process still held the lock at the time limit. */
export type PackageOutcome = {
  readonly isOk: boolean
  readonly output: readonly string[]
  readonly holder?: string
}

/**
 * The names for the package manager's own unit, which outlives the step. The unit has neither the step's
 * sandbox nor its umask, because those would break maintainer scripts. There are several names, because a
 * daemon that such a script leaves behind keeps a name in use.
 */
const UNITS = Array.from({ length: 20 }, (_, at) => `drover-packages${at === 0 ? '' : `-${String(at + 1)}`}`)
const LOCK_RETRY_MS = 5_000

const propertiesOf = ({ title, limitSeconds }: PackageCommand): readonly UnitProperty[] => [
  `Description=Drover: ${title}`,
  `Environment=${NONINTERACTIVE_ENV.join(' ')}`,
  // Only a success leaves the unit active, which distinguishes it from a command that was stopped.
  'RemainAfterExit=yes',
  ...(limitSeconds === undefined
    ? (['KillMode=process', 'OOMPolicy=continue'] as const)
    : [`RuntimeMaxSec=${String(limitSeconds)}` as const]),
]

const hasEnded = (state: UnitState | null): boolean =>
  state !== null && (isUnitStopped(state) || state.sub === 'exited')

/** Returns the output of the unit's last run. */
const readOutput = async (host: HostWriter, unit: string): Promise<readonly string[]> => {
  const { lines } = await host.units.log(unit, '')
  return lines.slice(lines.findLastIndex((line) => /^Starting .*Drover: /.test(line)) + 1)
}

/** A command that still waits would otherwise begin its updates after the maintenance window. */
const stopIfWaitingForLock = async (
  host: HostWriter,
  unit: string,
  output: readonly string[],
): Promise<void> => {
  const lock = parseLockWait(output)
  if (lock === null) return
  await host.units.stop(unit)
  throw new DroverError(
    'packages.locked',
    `${await describeHolder(host, lock.pid)} still holds the package manager's lock`,
  )
}

/** Waits until the unit has ended, clears its state, and returns whether its command succeeded. */
const awaitUnit = async (host: HostWriter, run: PackageRun, unit: string): Promise<boolean> => {
  const state = await poll(host, { intervalMs: 500, until: hasEnded }, async (count) => {
    run.signal.throwIfAborted()
    // systemd doesn't answer while it is being updated itself.
    const now = await host.units.state(unit).catch(() => null)
    if (hasEnded(now) || count % 6 !== 5) return now
    const output = await readOutput(host, unit).catch(() => [])
    if (run.elapsed() >= run.lockLimitMs) await stopIfWaitingForLock(host, unit, output)
    const last = output.at(-1) ?? 'no output yet'
    run.reportProgress(last)
    if (run.elapsed() < run.runLimitMs) return now
    throw new DroverError(
      'packages.running',
      `the package manager is still running as ${unit}.service, and Drover doesn't interrupt it; its last line: ${last}`,
    )
  })
  if (state?.active === 'failed') await host.units.resetFailed(unit)
  if (state?.active === 'active') await host.units.stop(unit)
  return state?.active === 'active'
}

/** Returns a free unit name, after waiting for the command of an earlier attempt. */
const awaitFreeUnit = async (host: HostWriter, run: PackageRun): Promise<string> => {
  for (const unit of UNITS) {
    await awaitUnit(host, run, unit)
    if ((await host.units.state(unit)).load !== 'loaded') return unit
  }
  throw new DroverError(
    'packages.running',
    'processes of earlier updates are left in every drover-packages unit',
  )
}

const runOnce = async (
  host: HostWriter,
  run: PackageRun,
  wanted: PackageCommand,
): Promise<PackageOutcome> => {
  const unit = await awaitFreeUnit(host, run)
  await runAsUnit(host.tools, { unit, properties: propertiesOf(wanted), command: wanted.command }).catch(
    async (error: unknown) => {
      // systemd-run also fails if the command fails at once, as it does on a lock.
      if ((await host.units.state(unit)).active !== 'failed') throw error
    },
  )
  if (await awaitUnit(host, run, unit)) return { isOk: true, output: [] }
  // The last lines reach the journal a moment after the process has ended.
  await host.pause(1_000)
  return { isOk: false, output: await readOutput(host, unit) }
}

const describeHolder = async ({ files }: HostWriter, pid: number | null): Promise<string> => {
  if (pid === null) return 'another process'
  const name = await files.text(absolutePath(`/proc/${String(pid)}/comm`)).catch(() => null)
  return `process ${String(pid)}${name === null ? '' : ` (${name.trim()})`}`
}

/**
 * Runs a package manager's command to its end, and repeats it while another process holds the lock. Throws
 * packages.running at the time limit, and leaves the command running.
 */
export const runPackageCommand = async (
  host: HostWriter,
  run: PackageRun,
  wanted: PackageCommand,
): Promise<PackageOutcome> => {
  run.reportProgress(wanted.title)
  for (;;) {
    const outcome = await runOnce(host, run, wanted)
    const lock = parseLockFailure(outcome.output)
    if (lock === null) return outcome
    const holder = await describeHolder(host, lock.pid)
    if (run.elapsed() + LOCK_RETRY_MS >= run.lockLimitMs) return { ...outcome, holder }
    run.reportProgress(`waiting for ${holder}, which holds the package manager's lock`)
    await host.pause(LOCK_RETRY_MS)
  }
}

const INSTALL_LIMITS = { lockLimitMs: 5 * 60_000, runLimitMs: 14 * 60_000 } as const

/**
 * Returns the last command's outcome. Failures of the commands before it are ignored, because a single
 * unreachable repository is enough to fail them.
 */
export const installPackages = async (
  host: HostWriter,
  context: Omit<PackageRun, keyof typeof INSTALL_LIMITS>,
  commands: readonly PackageCommand[],
): Promise<PackageOutcome> => {
  let outcome: PackageOutcome = { isOk: true, output: [] }
  for (const command of commands)
    outcome = await runPackageCommand(host, { ...context, ...INSTALL_LIMITS }, command)
  return outcome
}
