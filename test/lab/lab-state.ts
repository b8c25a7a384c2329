import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { GuestSpec } from './guest/image.ts'
import { labHostFolder, labFolder, labsRootFolder } from './paths.ts'

/** A virtual switch in the lab. The lab's router has an address on it and forwards traffic for its hosts. */
export interface Bridge {
  readonly name: string
  /** The router's address with its prefix, e.g. `10.0.0.1/24`. */
  readonly address: string
}

/**
 * The process that owns a lab. Its start time, in clock ticks since boot, distinguishes it from a later
 * process with the same PID.
 */
export interface LabOwner {
  readonly pid: number
  readonly started: string
}

/** The persisted state of a lab. A null owner means that the lab was deliberately left running. */
export interface LabState {
  readonly name: string
  readonly bridges: readonly Bridge[]
  readonly owner: LabOwner | null
}

/** A lab host's NIC, attached to a bridge. */
export interface PluggedNic {
  readonly bridge: string
  /** Address with its prefix. */
  readonly address: string
  /** Name of the veth interface on the bridge's side. */
  readonly port: string
  readonly name: string
  readonly mac: string
}

/** The persisted state of a lab host. */
export interface LabHostState {
  readonly name: string
  readonly index: number
  readonly machineId: string
  readonly nics: readonly PluggedNic[]
  readonly guest?: GuestSpec
}

export const currentProcessOwner = (): LabOwner => ({
  pid: process.pid,
  started: startTime(process.pid) ?? '',
})

export const isOwnerAlive = (owner: LabOwner): boolean => startTime(owner.pid) === owner.started

/** Lists the names of all labs on this machine. */
export function labNames(): string[] {
  const names = existsSync(labsRootFolder()) ? readdirSync(labsRootFolder()) : []
  return names.filter((name) => readLabState(name) !== undefined)
}

/** Reads a lab's state. Returns undefined if the lab doesn't exist. */
export function readLabState(lab: string): LabState | undefined {
  return readJson<LabState>(join(labFolder(lab), 'lab.json'))
}

export function writeLabState(state: LabState): void {
  mkdirSync(labFolder(state.name), { recursive: true, mode: 0o755 })
  writeJson(join(labFolder(state.name), 'lab.json'), state)
}

/** Reads the states of a lab's hosts, in the order they were added. */
export function readHostStates(lab: string): LabHostState[] {
  const folder = join(labFolder(lab), 'hosts')
  const names = existsSync(folder) ? readdirSync(folder) : []
  const states = names.map((name) => readJson<LabHostState>(join(labHostFolder(lab, name), 'host.json')))
  return states.filter((state) => state !== undefined).sort((a, b) => a.index - b.index)
}

/** Writes a host's state as JSON, and its NICs as a shell variable for `keep-host.sh`. */
export function writeHostState(lab: string, state: LabHostState): void {
  const nics = state.nics.map((nic) => [nic.bridge, nic.port, nic.name, nic.mac].join('/')).join(' ')
  writeFileSync(join(labHostFolder(lab, state.name), 'host.conf'), `nics="${nics}"\n`)
  writeJson(join(labHostFolder(lab, state.name), 'host.json'), state)
}

function startTime(pid: number): string | undefined {
  try {
    // Read the start time, field 22 in proc_pid_stat(5). Count from the last `)`, because the process name
    // may contain spaces and parentheses.
    return readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)?.split(' ')[19]
  } catch {
    return undefined
  }
}

function readJson<T>(path: string): T | undefined {
  try {
    return JSON.parse(readFileSync(path, 'utf8')) as T
  } catch {
    return undefined
  }
}

function writeJson(path: string, value: unknown): void {
  writeFileSync(`${path}.new`, `${JSON.stringify(value, null, 2)}\n`)
  renameSync(`${path}.new`, path)
}
