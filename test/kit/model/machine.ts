import { hash } from 'node:crypto'
import {
  type EtcdRecord,
  type FirewallRules,
  nodeNameFromConfig,
  type Order,
  type OrderReport,
  serverUrlFromConfig,
  type SnapshotFact,
} from '@drover/protocol'
import { makeScriptedHost } from '../coordinator/scripted-host.ts'
import type { ScriptedHost } from '../coordinator/scripted-host-types.ts'
import type { ClusterName } from './specs.ts'

/** Everything about a machine that can change, as plain data. */
type MachineState = {
  ip: string
  /** A `rebooting` machine turns itself on again, and a `lost` one can never be turned on. */
  power: 'on' | 'off' | 'rebooting' | 'lost'
  boots: number
  /** What the coordinator has signed when the machine last connected. */
  enrolment: { readonly serial: number; readonly at: number } | null
  /** Counts the starts of its k3s. */
  starts: number
  /** Its Drover agent can't reach the coordinator. k3s isn't affected. */
  isLinkDown: boolean
  /** Its k3s can't reach the other machines. Its Drover agent isn't affected. */
  isPartitioned: boolean
  /** This many of its next steps fail. */
  failingSteps: number
  /** The last of its runs' steps that has failed, and when. */
  failed: { readonly order: Order; readonly at: number } | null
  /** It is `off` only in that no program runs. Its kernel answers until the next boot. */
  isHung: boolean
  /** It accepts a poweroff, and stays on. */
  ignoresPowerOff: boolean
  /** Its registry refuses the images of an upgrade's preparation. */
  failsPulls: boolean
  failsOsUpdates: boolean
  /** No step but a poweroff ends before this time. */
  slowUntil: number
  clockOffsetMs: number
  /** Its next OS update needs a reboot. */
  hasNewKernel: boolean
  /** The node IP with which its k3s was last started. */
  startedIp: string | null
  /** The server's URL with which its k3s agent was last started, and the servers that it has learned of since. */
  joinUrl: string | null
  knownServers: readonly string[]
  /** The number of the change with which its k3s was last started. */
  startedChange: number
  /** Its facts when its k3s last ran with the settings and the binary on disk. */
  lastWorking: ScriptedHost['facts'] | null
  lastWorkingIp: string | null
  /** The boot in which k3s first started with that change. */
  changedInBoot: number
  /** A workload on it is down for a reason of its own. */
  hasBrokenWorkload: boolean
  /** That began after a change, so Drover can't tell that the change is innocent. */
  brokeAfterChange?: boolean
  /** A person has uninstalled its k3s, as the status has advised. */
  isWipedByHand?: boolean
  /** Its k3s has worked since it was last started. */
  hasComeUp: boolean
  /** The last of its cluster's writes that its datastore has. */
  lastWrite: number
  /** The last member list that its etcd has given its Drover agent. */
  etcdRecord: EtcdRecord | undefined
  /** The first step that it has done for its last revision of the spec. */
  applied: Order | undefined
  certificatesEndAt: number
  renewedAt: number
  /** The steps that have begun and not ended. Like a journal, they survive a power cut. */
  readonly running: Map<string, { readonly order: Order; since: number; hasApplied: boolean }>
  readonly results: Map<string, OrderReport>
  readonly snapshots: Map<string, Pick<SnapshotFact, 'at' | 'datastore'>>
  /** The time of the last scheduled snapshot. */
  scheduledAt: number
  readonly copies: Map<string, { readonly archive: Uint8Array; readonly manifest: string }>
  stagedRules: { readonly rules: FirewallRules; readonly until: number } | null
  committedRules: FirewallRules | null
}

/** A scripted host that also has power, a link to the coordinator, a clock and a disk. */
export type Machine = Omit<ScriptedHost, 'ip'> & MachineState & { readonly site: ClusterName }

const DAY_MS = 86_400_000
export const CERTIFICATE_LIFETIME_MS = 365 * DAY_MS
/** k3s renews its certificates when it starts within this time of their end. */
const RENEWAL_MS = 120 * DAY_MS

export type Place = {
  readonly name: string
  readonly ip: string
  readonly site: ClusterName
  readonly role: string
}

export const makeMachine = ({ name, ip, site, role }: Place, now: number, hostSeed = 0): Machine => ({
  ...makeScriptedHost({
    name,
    ip,
    labels: { site, role },
    keySeed: hash('sha256', `${name} ${String(hostSeed)}`, 'buffer'),
  }),
  site,
  power: 'on',
  boots: 0,
  enrolment: null,
  starts: 0,
  isLinkDown: false,
  isPartitioned: false,
  failingSteps: 0,
  failed: null,
  isHung: false,
  ignoresPowerOff: false,
  failsPulls: false,
  failsOsUpdates: false,
  slowUntil: 0,
  clockOffsetMs: 0,
  hasNewKernel: false,
  startedIp: null,
  joinUrl: null,
  knownServers: [],
  startedChange: 0,
  lastWorking: null,
  lastWorkingIp: null,
  changedInBoot: 0,
  hasBrokenWorkload: false,
  hasComeUp: false,
  lastWrite: 0,
  etcdRecord: undefined,
  applied: undefined,
  certificatesEndAt: now + CERTIFICATE_LIFETIME_MS,
  renewedAt: 0,
  running: new Map(),
  results: new Map(),
  snapshots: new Map(),
  scheduledAt: now,
  copies: new Map(),
  stagedRules: null,
  committedRules: null,
})

export const copyMachine = ({ keys, script, probeOutcome, ...data }: Machine): Machine => ({
  ...structuredClone({ ...data, ledger: [], results: new Map() }),
  keys,
  script,
  probeOutcome,
})

/** The kernel's boot ID. */
export const bootIdOf = ({ boots }: Machine): string => `b007-${String(boots)}`

export const configuredIpOf = ({ facts }: Machine): string | null =>
  /node-ip: "([^"]+)"/.exec(facts.config?.text ?? '')?.[1] ?? null

export const isConnected = ({ power, isLinkDown }: Machine): boolean => power === 'on' && !isLinkDown

export const isK3sUnitRunning = ({ power, facts }: Machine): boolean =>
  power === 'on' && (facts.k3s?.state === 'active' || facts.k3s?.state === 'starting')

/** Records that k3s starts with the settings that are on disk. */
export const startK3s = (machine: Machine, now: number): void => {
  machine.starts += 1
  machine.startedIp = configuredIpOf(machine)
  // The Node and the etcd member go by this name, whatever the coordinator calls the host.
  Object.assign(machine, { name: nodeNameFromConfig(machine.facts.config?.text ?? '') ?? machine.name })
  const joinUrl = serverUrlFromConfig(machine.facts.config?.text ?? '')
  if (joinUrl !== machine.joinUrl) Object.assign(machine, { joinUrl, knownServers: [] })
  const change = Number(/max-pods=(\d+)/.exec(machine.facts.config?.text ?? '')?.[1] ?? 0)
  if (change !== machine.startedChange) machine.changedInBoot = machine.boots
  machine.startedChange = change
  machine.hasComeUp = false
  if (machine.certificatesEndAt - now < RENEWAL_MS)
    Object.assign(machine, { certificatesEndAt: now + CERTIFICATE_LIFETIME_MS, renewedAt: now })
}

export const rollBackStagedRules = (machine: Machine): void => {
  machine.stagedRules = null
  machine.facts = { ...machine.facts, firewall: { ...machine.facts.firewall, staged: null } }
}

/** systemd starts k3s with the settings on disk. An upgrade's binary stays staged until `k3s.start`. */
export const restartK3sUnit = (machine: Machine, now: number): void => {
  const { k3s, binary } = machine.facts
  if (k3s === null || !isK3sUnitRunning(machine)) return
  machine.facts = { ...machine.facts, k3s: { ...k3s, current: k3s.runs === binary?.version } }
  startK3s(machine, now)
}

/** Boots a machine, unless it is on or lost. */
export const boot = (machine: Machine, now: number): void => {
  if (machine.power === 'on' || machine.power === 'lost') return
  machine.power = 'on'
  machine.isHung = false
  machine.boots += 1
  rollBackStagedRules(machine)
  machine.facts = { ...machine.facts, rebootPending: undefined }
  for (const step of machine.running.values()) Object.assign(step, { since: now, hasApplied: false })
  restartK3sUnit(machine, now)
}
