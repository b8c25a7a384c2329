import { spawn, type ChildProcess, type SpawnOptions } from 'node:child_process'
import { run, type ExecOptions, type ExecResult } from './command.ts'
import { joinableGroup } from './control-group.ts'
import { netFile } from './paths.ts'

/**
 * A point on the lab's network to run commands from. It uses this machine's filesystem and one of the lab's
 * network namespaces.
 */
export interface Vantage {
  /** The IP address, without prefix length. */
  readonly address: string
  /** Runs a command and waits for it to exit. A non-zero exit code doesn't throw. */
  exec(argv: readonly string[], options?: ExecOptions): Promise<ExecResult>
  /** Starts a long-running command. The lab kills it on close if it is still running. */
  spawn(argv: readonly string[], options?: SpawnOptions): ChildProcess
}

/** Creates a vantage point for one of a lab's namespaces (`admin`, `stranger` or `router`). */
export function vantageOf(lab: string, namespace: string, address: string): Vantage {
  const enter = (argv: readonly string[]): string[] => [
    ...inGroup(joinableGroup(lab, `${namespace}.exec`)),
    'nsenter',
    `--net=${netFile(lab, namespace)}`,
    '--',
    ...argv,
  ]
  return {
    address,
    exec: (argv, options) => run(enter(argv), options),
    spawn: (argv, options = {}) => {
      const [file = 'false', ...rest] = enter(argv)
      return spawn(file, rest, options)
    },
  }
}

/**
 * Returns an argv prefix that moves the command into a cgroup, so that the lab can find its processes later.
 */
export const inGroup = (procs: string): string[] => [
  'sh',
  '-c',
  'echo 0 >"$1"; shift; exec "$@"',
  'sh',
  procs,
]
