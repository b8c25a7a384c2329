import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { basename } from 'node:path'
import process from 'node:process'
import { DroverError, shellLine, shellQuote } from '@drover/protocol'
import { poll } from '../poll.ts'
import { runAsUnit } from '../transient-units.ts'
import type { BaseHostWriter } from '../subsystems.ts'
import type { RunResult } from '../tools.ts'
import { isUnitStopped, type UnitCommand } from '../units.ts'
import { errnoOf, nullIfMissing } from './errno.ts'

/** Holds a root-only subfolder for each running command, whose name starts with the caller's process ID. */
const COMMANDS_FOLDER = '/run/drover/commands'
const POLL_MS = 250
const STOP_SECONDS = 5

type Systemd = {
  readonly tools: Pick<BaseHostWriter['tools'], 'read' | 'change'>
  readonly units: Pick<BaseHostWriter['units'], 'state'>
  readonly pause: BaseHostWriter['pause']
}

/**
 * Renders the unit's script, which opens the input and output files itself because SELinux may deny them to
 * PID 1. The command gets only pipes, because SELinux may also deny inherited files to a command that enters
 * its own domain. `done` is created last, and only if all output was stored.
 */
const renderScript = (folder: string, { command, env = {} }: UnitCommand): string => {
  // Arguments go in the script, because on the unit's command line systemd would expand `$` in them and show
  // them to all users.
  const at = (name: string): string => shellQuote(`${folder}/${name}`)
  const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`)
  return `{
  { /bin/cat ${at('stdin')} | ${shellLine(['/usr/bin/env', ...variables, ...command])}; echo $? >${at('code')}; } |
    /bin/cat >${at('stdout')} && : >${at('stored')}
} 2>&1 | /bin/cat >${at('stderr')} && [ -e ${at('stored')} ] && /bin/mv ${at('code')} ${at('done')}
`
}

const isRunning = (pid: number): boolean => {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    return errnoOf(error) === 'EPERM'
  }
}

const remove = (folder: string): Promise<void> => rm(folder, { recursive: true, force: true, maxRetries: 3 })

/**
 * Deletes the files of callers that were killed. This runs regularly, because the inventory is collected in a
 * unit at each agent start and every ten minutes.
 */
const removeLeftovers = async (parent: string): Promise<void> => {
  for (const name of await readdir(parent))
    if (!isRunning(Number.parseInt(name, 10))) await remove(`${parent}/${name}`)
}

/** Runs the folder's script to its end, and returns systemd-run's complaint, if any. */
const runScript = async (systemd: Systemd, folder: string, wanted: UnitCommand): Promise<string> => {
  const { unit = `drover-command-${basename(folder)}`, title, limitSeconds, properties = [] } = wanted
  try {
    await runAsUnit(systemd.tools, {
      unit,
      type: 'oneshot',
      options: ['--collect'],
      properties: [
        `Description=Drover: ${title}`,
        `TimeoutStartSec=${String(limitSeconds)}`,
        `TimeoutStopSec=${String(STOP_SECONDS)}`,
        ...properties,
      ],
      command: ['/bin/sh', `${folder}/run`],
    })
    return ''
  } catch (error) {
    if (!(error instanceof DroverError)) throw error
    // The unit may still run: systemd-run has its own time limit, and loses its connection when systemd is updated.
    const retries = ((limitSeconds + STOP_SECONDS) * 1000) / POLL_MS
    await poll(systemd, { intervalMs: POLL_MS, retries }, () =>
      systemd.units.state(unit).then(isUnitStopped, () => false),
    )
    return `${(error.evidence || error.message).trim()}\n`
  }
}

/** Implements `units.run`. Input and output pass through files in `parent`, which are deleted afterwards. */
export const runInUnit = async (
  systemd: Systemd,
  wanted: UnitCommand,
  parent = COMMANDS_FOLDER,
): Promise<RunResult> => {
  await mkdir(parent, { recursive: true, mode: 0o755 })
  await removeLeftovers(parent)
  const folder = await mkdtemp(`${parent}/${String(process.pid)}-`)
  const read = async (name: string): Promise<string> =>
    (await nullIfMissing(readFile(`${folder}/${name}`, 'utf8'))) ?? ''
  try {
    await writeFile(`${folder}/stdin`, wanted.stdin ?? '')
    await writeFile(`${folder}/run`, renderScript(folder, wanted))
    const began = performance.now()
    const complaint = await runScript(systemd, folder, wanted)
    const code = await read('done')
    const stdout = await read('stdout')
    const stderr = await read('stderr')
    if (code !== '') return { code: Number(code), stdout, stderr, timedOut: false }
    const timedOut = performance.now() - began >= wanted.limitSeconds * 1000
    const late = timedOut ? `it didn't end within ${String(wanted.limitSeconds)} s\n` : ''
    return { code: null, stdout, stderr: `${late}${complaint}${stderr}`, timedOut }
  } finally {
    await remove(folder)
  }
}
