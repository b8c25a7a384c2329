import { DroverError, TIME_LIMITS_MS } from '@drover/protocol'
import type { RunResult } from '../tools.ts'
import type { LogLines, UnitState, UnitVerb } from '../units.ts'
import { runProgram, toolPath } from './exec.ts'

const PROPERTIES =
  'LoadState,ActiveState,SubState,UnitFileState,NRestarts,InvocationID,NeedDaemonReload,MainPID'
const LOG_LINES = '400'
/**
 * iptables-save output is fed to iptables-restore, so it must not be truncated. This fits more than 20,000
 * Services.
 */
const IPTABLES_SAVE_MAX_BYTES = 67_108_864

/** Runs a program from the fixed tool folders. Throws DroverError step.tool if it isn't installed. */
export const runTool = async (name: string, args: readonly string[], stdin?: string): Promise<RunResult> => {
  const file = toolPath(name)
  if (file === null) throw new DroverError('step.tool', `${name} isn't installed`)
  const keepBytes = name.endsWith('-save') ? IPTABLES_SAVE_MAX_BYTES : undefined
  // `stat` probes a mount that may hang, while the host's other backups wait.
  const timeoutMs = name === 'stat' ? 30_000 : TIME_LIMITS_MS.program
  return runProgram({ file, args, stdin, timeoutMs, keepBytes })
}

const systemctl = async (args: readonly string[]): Promise<string> => {
  const ran = await runTool('systemctl', args)
  if (ran.code === 0) return ran.stdout
  const evidence = `systemctl ${args.join(' ')}: exit ${String(ran.code)}\n${ran.stderr}`
  throw new DroverError('step.tool', `systemctl ${args[0] ?? ''} failed`, { evidence })
}

/** A unit name without a suffix refers to a service. */
const fullName = (unit: string): string => (unit.includes('.') ? unit : `${unit}.service`)

/** Reads a unit's state with `systemctl show`. A unit that doesn't exist has load `not-found`. */
export const readUnitState = async (name: string): Promise<UnitState> =>
  parseUnitState(await systemctl(['show', '-p', PROPERTIES, '--', fullName(name)]))

/**
 * Parses `systemctl show` output. Throws step.tool if the state is missing, so that empty output isn't
 * mistaken for a stopped unit.
 */
export const parseUnitState = (text: string): UnitState => {
  const pairs = new Map(
    text
      .split('\n')
      .map((line): [string, string] => [line.split('=', 1)[0] ?? '', line.slice(line.indexOf('=') + 1)]),
  )
  const [load, active, sub] = ['LoadState', 'ActiveState', 'SubState'].map((name) => pairs.get(name) ?? '')
  if (!load || !active || !sub)
    throw new DroverError('step.tool', "systemctl show didn't give the state of the service", {
      evidence: text.slice(0, 1000),
    })
  return {
    load,
    active,
    sub,
    enabled: (pairs.get('UnitFileState') ?? '').startsWith('enabled'),
    restarts: Number(pairs.get('NRestarts')) || 0,
    invocation: pairs.get('InvocationID') ?? '',
    stale: pairs.get('NeedDaemonReload') === 'yes',
    ...(Number(pairs.get('MainPID')) > 0 ? { pid: Number(pairs.get('MainPID')) } : {}),
  }
}

/** Runs a systemctl verb on a unit. Start and restart don't wait for the unit. */
export const runUnitVerb = async (verb: UnitVerb, unit: string): Promise<void> => {
  const args = verb === 'start' || verb === 'restart' ? [verb, '--no-block'] : [verb]
  await systemctl([...args, '--', fullName(unit)])
}

export const reloadUnits = async (): Promise<void> => {
  await systemctl(['daemon-reload'])
}

/** Reads up to 400 lines of a unit's journal after a cursor, or the last 400 without one. */
export const readUnitLog = async (unit: string, after: string): Promise<LogLines> => {
  const from = after === '' ? [] : [`--after-cursor=${after}`]
  const ran = await runTool('journalctl', [
    '-u',
    fullName(unit),
    '-o',
    'cat',
    '--no-pager',
    '-q',
    '--show-cursor',
    '-n',
    LOG_LINES,
    ...from,
  ])
  const lines = ran.stdout.split('\n').filter((line) => line !== '')
  const cursor = lines.findLast((line) => line.startsWith('-- cursor: '))
  return {
    lines: lines.filter((line) => line !== cursor),
    cursor: cursor?.slice('-- cursor: '.length) ?? after,
    ...(ran.code !== 0 && ran.stderr !== '' && { failure: ran.stderr.trim() }),
  }
}
