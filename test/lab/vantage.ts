import { spawn, type ChildProcess, type SpawnOptions } from 'node:child_process'
import { runCommand, type ExecOptions, type ExecResult } from './command.ts'
import { createJoinableCgroup } from './cgroups.ts'
import { netnsFile } from './paths.ts'

/**
 * A point on the lab's network to run commands from. It uses this machine's filesystem and one of the lab's
 * network namespaces.
 */
export interface VantagePoint {
  /** The IP address, without prefix length. */
  readonly address: string
  /** Runs a command and waits for it to exit. A non-zero exit code doesn't throw. */
  exec(argv: readonly string[], options?: ExecOptions): Promise<ExecResult>
  /** Starts a long-running command. The lab kills it on close if it is still running. */
  spawn(argv: readonly string[], options?: SpawnOptions): ChildProcess
}

/**
 * Creates a handle that runs commands in one of a lab's network namespaces: `admin`, `stranger` (the outside
 * machine) or `router`.
 */
export function createVantagePoint(lab: string, namespace: string, address: string): VantagePoint {
  const enter = (argv: readonly string[]): string[] => [
    ...cgroupExecPrefix(createJoinableCgroup(lab, `${namespace}.exec`)),
    'nsenter',
    `--net=${netnsFile(lab, namespace)}`,
    '--',
    ...argv,
  ]
  return {
    address,
    exec: (argv, options) => runCommand(enter(argv), options),
    spawn: (argv, options = {}) => {
      const [file = 'false', ...rest] = enter(argv)
      return spawn(file, rest, options)
    },
  }
}

/** Returns an argv prefix that moves the command into a cgroup, so that the lab can find its processes later. */
export const cgroupExecPrefix = (procs: string): string[] => [
  'sh',
  '-c',
  'echo 0 >"$1"; shift; exec "$@"',
  'sh',
  procs,
]

/** Starts each command through a wrapper, such as one that gives it a mount namespace. */
export const withCommandPrefix = (point: VantagePoint, prefix: readonly string[]): VantagePoint => ({
  address: point.address,
  exec: (argv, options) => point.exec([...prefix, ...argv], options),
  spawn: (argv, options) => point.spawn([...prefix, ...argv], options),
})
