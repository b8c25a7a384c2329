import type { ChildProcess, SpawnOptions } from 'node:child_process'
import { existsSync, mkdirSync, rmSync } from 'node:fs'
import { withFileLock } from './file-lock.ts'
import { createHostFilesystem } from './host-filesystem.ts'
import { createHostHandle, type Host } from './host.ts'
import { resolveHostSpec, type HostSpec } from './host-spec.ts'
import {
  isOwnerAlive,
  currentProcessOwner,
  readHostStates,
  readLabState,
  writeLabState,
  type Bridge,
} from './lab-state.ts'
import { saveMachineSysctls } from './machine-sysctls.ts'
import {
  adminAddress,
  stripPrefixLength,
  firstBridge,
  createLabNetwork,
  outsideMachineNetwork,
} from './network.ts'
import {
  validateLabName,
  labHostFolder,
  labFolder,
  labsRootFolder,
  labsLockFile,
  mountsUnder,
} from './paths.ts'
import { ensureRootImage } from './root-image.ts'
import {
  removeAbandonedLabs,
  tearDownLab,
  tearDownLabLocked,
  unmountAll,
  type LabLeftovers,
} from './teardown.ts'
import { openTunnel, type Tunnel } from './tunnel.ts'
import { createVantagePoint, type VantagePoint } from './vantage.ts'

/** Options for creating a lab. */
export interface LabSpec {
  readonly name: string
  readonly hosts?: readonly HostSpec[]
  /** Defaults to `br0` with 10.0.0.1/24. Hosts on a bridge with an IPv6 address are IPv6-only. */
  readonly bridges?: readonly Bridge[]
  /** Receives progress messages for slow work, such as the first build of the root image. */
  readonly say?: (line: string) => void
}

/**
 * A test environment: systemd containers as hosts, the network between them, and an admin machine, an outside
 * machine and a router to connect from.
 */
export interface Lab {
  readonly name: string
  readonly folder: string
  /** The router's address on the first bridge. */
  readonly gateway: string
  /** The admin's machine, on the hosts' network (10.0.0.2 by default). */
  readonly admin: VantagePoint
  /** An outside machine on its own network behind the router: 198.51.100.9, or 2001:db8:51::9 with IPv6. */
  readonly stranger: VantagePoint
  /** The lab's router. Its interfaces and firewall belong to the lab, so tests may add rules there. */
  readonly router: VantagePoint
  /** Returns the created hosts in the order they were requested. */
  hosts(): Host[]
  /** Returns a host by name. Throws if there is none. */
  host(name: string): Host
  /** Creates and boots a host. Safe to call concurrently. */
  addHost(spec: HostSpec): Promise<Host>
  /** Cuts a host's power and deletes its disk, so that its name is free again. */
  removeHost(name: string): Promise<void>
  /** Starts a long-running command on the admin machine. */
  spawnAdmin(argv: readonly string[], options?: SpawnOptions): ChildProcess
  /**
   * Opens a tunnel through the admin machine to an address in the lab. This process isn't on any lab network
   * itself.
   */
  tunnel(to: { address: string; port: number }): Promise<Tunnel>
  /** Leaves the lab running after this process exits, until it is torn down explicitly. */
  keep(): void
  /** Stops and removes the lab. Returns anything that couldn't be removed. */
  close(): Promise<LabLeftovers>
}

const defaultBridges: readonly Bridge[] = [{ name: 'br0', address: '10.0.0.1/24' }]

/**
 * Creates a lab and boots its hosts. A lab of the same name is removed first if its owner has died. Throws if
 * it is still in use.
 */
export async function openLab(spec: LabSpec): Promise<Lab> {
  const name = validateLabName(spec.name)
  const bridges = spec.bridges ?? defaultBridges
  for (const host of spec.hosts ?? []) await ensureRootImage(host, spec.say)
  await withFileLock(labsLockFile(), () => claimLab(name, bridges))
  try {
    await createLabNetwork(name, bridges)
    const lab = createLabHandle(name, bridges)
    await Promise.all((spec.hosts ?? []).map((host) => lab.addHost(host)))
    return lab
  } catch (error) {
    await tearDownLab(name)
    throw error
  }
}

/** Attaches to a lab that another process created and left running. */
export async function attachLab(name: string): Promise<Lab> {
  const state = readLabState(validateLabName(name))
  if (state === undefined) throw new Error(`there is no lab "${name}"`)
  return createLabHandle(name, state.bridges)
}

async function claimLab(name: string, bridges: readonly Bridge[]): Promise<void> {
  const owner = readLabState(name)?.owner
  if (owner === null) throw new Error(`lab "${name}" is up already: npm run lab -- down --lab ${name}`)
  if (owner !== undefined && isOwnerAlive(owner))
    throw new Error(`lab "${name}" is in use by process ${owner.pid}`)
  await removeAbandonedLabs()
  await tearDownLabLocked(name)
  mkdirSync(labsRootFolder(), { recursive: true, mode: 0o755 })
  saveMachineSysctls()
  writeLabState({ name, bridges, owner: currentProcessOwner() })
}

function createLabHandle(name: string, bridges: readonly Bridge[]): Lab {
  const states = readHostStates(name)
  const hosts = new Map(states.map((state) => [state.name, createHostHandle(name, state)]))
  let number = Math.max(0, ...states.map((state) => state.index))
  const admin = createVantagePoint(name, 'admin', stripPrefixLength(adminAddress(bridges)))
  const gateway = firstBridge(bridges).address
  return {
    name,
    folder: labFolder(name),
    gateway: stripPrefixLength(gateway),
    admin,
    stranger: createVantagePoint(name, 'stranger', stripPrefixLength(outsideMachineNetwork(bridges).address)),
    router: createVantagePoint(name, 'router', stripPrefixLength(gateway)),
    hosts: () => readHostStates(name).flatMap((state) => hosts.get(state.name) ?? []),
    host: (host) => {
      const found = hosts.get(host)
      if (found === undefined) throw new Error(`lab "${name}" has no host "${host}"`)
      return found
    },
    addHost: async (spec) => {
      if (existsSync(labHostFolder(name, validateLabName(spec.name))))
        throw new Error(`lab "${name}" has a host "${spec.name}"`)
      number += 1
      const state = resolveHostSpec(spec, number, { lab: name, bridges, others: readHostStates(name) })
      const needs = {
        state,
        gateway:
          spec.defaultRoute === false
            ? null
            : (bridges.find((bridge) => bridge.name === state.nics[0]?.bridge)?.address ?? gateway),
        node: spec.node === true,
        k3sReal: spec.k3sReal === true,
        images: spec.k3sReal === true && spec.images !== false,
      }
      const copy = spec.copyOf === undefined ? {} : { copyOf: spec.copyOf }
      const image = await ensureRootImage(spec)
      await createHostFilesystem({ lab: name, image, needs, without: spec.without ?? [], ...copy })
      const host = createHostHandle(name, state)
      await host.boot()
      hosts.set(spec.name, host)
      return host
    },
    removeHost: async (host) => {
      const folder = labHostFolder(name, host)
      await hosts.get(host)?.powerCut()
      await unmountAll(folder)
      if (mountsUnder(folder).length > 0) throw new Error(`something is still mounted in ${folder}`)
      rmSync(folder, { recursive: true })
      hosts.delete(host)
    },
    spawnAdmin: (argv, options) => admin.spawn(argv, options),
    tunnel: (to) => openTunnel(name, admin, to),
    keep: () => writeLabState({ name, bridges, owner: null }),
    close: () => tearDownLab(name),
  }
}
