import { spawn, type ChildProcess, type SpawnOptions } from 'node:child_process'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { stdoutOrThrow, runCommand, type ExecOptions, type ExecResult } from './command.ts'
import { createGuestMachine } from './guest/machine.ts'
import { createContainerMachine } from './container-machine.ts'
import { consoleFile, HOST_PATH, type PowerControl } from './machine.ts'
import type { LabHostState } from './lab-state.ts'
import { stripPrefixLength, runInNamespace } from './network.ts'
import { labHostFolder } from './paths.ts'

/** A lab host with its own systemd, filesystem and NICs: a container, or a QEMU guest with its own kernel. */
export interface Host extends PowerControl {
  readonly name: string
  /** Address of the first NIC, without prefix. */
  readonly address: string
  readonly machineId: string
  /**
   * The host's root directory on this machine. It doesn't include the running host's `/run`, `/tmp` or
   * `/proc`. A guest's is empty, because its files are on its disk.
   */
  readonly root: string
  /** Path of the host's console log. */
  readonly console: string
  /** Returns the PID of the host's init or QEMU on this machine, or undefined if the host is off. */
  leader(): number | undefined
  /** Runs a command in the running host. A non-zero exit code doesn't throw, and 124 means a timeout. */
  exec(argv: readonly string[], options?: ExecOptions): Promise<ExecResult>
  /** Runs a shell script in the host with `sh -eu`. */
  sh(script: string, options?: ExecOptions): Promise<ExecResult>
  /** Runs a shell script in the host and returns its stdout. Throws if the script fails. */
  must(script: string, options?: ExecOptions): Promise<string>
  /** Starts a long-running command in the host. */
  spawn(argv: readonly string[], options?: SpawnOptions): ChildProcess
  /** Writes a file atomically, creating parent directories. Also works while a container is off. */
  writeFile(path: string, data: string | Uint8Array, mode?: number): Promise<void>
  /** Reads a file as UTF-8. Also works while a container is off. */
  readFile(path: string): Promise<string>
  /** Returns a unit's journal across all boots. Also works while a container is off. */
  journal(unit: string): Promise<string>
  /** Takes down the host's link to a bridge until `linkUp` is called, even across reboots. */
  linkDown(bridge: string): Promise<void>
  /** Restores the host's link to a bridge. */
  linkUp(bridge: string): Promise<void>
}

/** Creates the handle for a lab host whose directory already exists. */
export function createHostHandle(lab: string, state: LabHostState): Host {
  const folder = labHostFolder(lab, state.name)
  const root = join(folder, 'root')
  const {
    leader,
    enter: enterMachine,
    ...power
  } = state.guest === undefined
    ? createContainerMachine(lab, state)
    : createGuestMachine(lab, state, state.guest)
  const enter = (argv: readonly string[], options: ExecOptions = {}): string[] => {
    if (leader() === undefined) throw new Error(`host ${state.name} is off`)
    const env = Object.entries(options.env ?? {}).map(([key, value]) => `${key}=${value}`)
    const inside = [
      'env',
      '-i',
      '-C',
      options.cwd ?? '/root',
      HOST_PATH,
      'HOME=/root',
      'LANG=C.UTF-8',
      ...env,
    ]
    return enterMachine([...inside, ...argv])
  }
  const exec = async (argv: readonly string[], options: ExecOptions = {}): Promise<ExecResult> => {
    const { env: _env, cwd: _cwd, ...others } = options
    return runCommand(enter(argv, options), others)
  }
  const sh = (script: string, options?: ExecOptions): Promise<ExecResult> =>
    exec(['sh', '-euc', script], options)
  // Runs a command in the host, or in a chroot of its filesystem if the host is off.
  const execOrChroot = async (argv: readonly string[], options?: ExecOptions): Promise<string> => {
    const result =
      leader() === undefined && state.guest === undefined
        ? await runCommand(['chroot', root, ...argv], options)
        : await exec(argv, options)
    return stdoutOrThrow(argv, result)
  }
  return {
    name: state.name,
    address: stripPrefixLength(state.nics[0]?.address ?? ''),
    machineId: state.machineId,
    root,
    console: consoleFile(lab, state.name),
    leader,
    exec,
    sh,
    must: async (script, options) => stdoutOrThrow([script], await sh(script, options)),
    spawn: (argv, options = {}) => {
      const [file = 'false', ...rest] = enter(argv)
      return spawn(file, rest, options)
    },
    writeFile: async (file, data, mode = 0o644) => {
      const script =
        'mkdir -p "${1%/*}/" && umask 077 && cat >"$1.lab" && chmod "$2" "$1.lab" && mv -f "$1.lab" "$1"'
      await execOrChroot(['sh', '-euc', script, 'sh', file, mode.toString(8)], { stdin: data })
    },
    readFile: (file) => execOrChroot(['cat', file]),
    journal: (unit) =>
      execOrChroot(['journalctl', '--no-pager', '-q', '-o', 'short-iso-precise', '-u', unit]),
    ...power,
    linkDown: (bridge) => setCable(lab, state, { bridge, plugged: false }),
    linkUp: (bridge) => setCable(lab, state, { bridge, plugged: true }),
  }
}

interface Cable {
  readonly bridge: string
  readonly plugged: boolean
}

async function setCable(lab: string, state: LabHostState, { bridge, plugged }: Cable): Promise<void> {
  const nic = state.nics.find((candidate) => candidate.bridge === bridge)
  if (nic === undefined) throw new Error(`host ${state.name} has no NIC on ${bridge}`)
  const marker = join(labHostFolder(lab, state.name), `cable-out-${bridge}`)
  if (plugged) rmSync(marker, { force: true })
  else writeFileSync(marker, '')
  // Set the link state only if the bridge port exists. A powered-off host has none, and the `cable-out-*`
  // file handled above sets the state at its next boot.
  const set = `ip link set ${nic.port} ${plugged ? 'up' : 'down'}`
  await runInNamespace(lab, 'router', [`if ip link show ${nic.port} >/dev/null 2>&1; then ${set}; fi`])
}
