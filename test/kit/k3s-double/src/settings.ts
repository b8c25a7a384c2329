import { readFileSync } from 'node:fs'
import { LEARNER_CHECK_INTERVAL_MS } from '../../etcd-model/learners.ts'

/** The points at which a test can make the fake k3s crash, as in a power cut. */
export const CRASH_POINTS = [
  'unpacked',
  'datastore-made',
  'tls-made',
  'before-bootstrap-save',
  'bootstrap-saved',
  'kubeconfig-written',
  'before-ready',
  'after-ready',
] as const

export type CrashPoint = (typeof CRASH_POINTS)[number]

/** Test settings for the fake k3s, read from `/etc/k3s-double.json`. Times are in milliseconds. */
export type FakeK3sSettings = {
  /** How long unpacking takes. */
  readonly unpackMs: number
  /** The delay until the API answers. */
  readonly apiMs: number
  /** The delay from a Node's registration until it is Ready. */
  readonly kubeletMs: number
  /**
   * The delay from Ready until a new Node gets its role label, and again until its initial taints are
   * removed.
   */
  readonly settleMs: number
  /** How often an agent polls for its server. */
  readonly retryMs: number
  /** How often an agent polls for its configuration. */
  readonly configRetryMs: number
  /** The pause between the five polls of a bootstrap lock that an interrupted start left. */
  readonly lockWaitMs: number
  /** How often a Node's Lease is renewed. */
  readonly heartbeatMs: number
  /** The delay from the last renewal until the Node is Unknown. */
  readonly graceMs: number
  /**
   * The process kills itself with SIGKILL at this point. It does so once per host, tracked by a marker file,
   * or on every start with `dieAlways`.
   */
  readonly dieAt: CrashPoint | undefined
  readonly dieAlways: boolean
  /** How often the etcd leader checks for learners to promote. */
  readonly promoteMs: number
  /** How often manifests are checked for changes. Real k3s uses 15 s. */
  readonly manifestsMs: number
  /** How often a starting server checks whether its own etcd member is a voter. */
  readonly etcdTestMs: number
  /** The path of the etcd binary. */
  readonly etcd: string
  /**
   * How a start handles a datastore without bootstrap data: wait for the lock as on SQLite, or fail
   * permanently as on etcd.
   */
  readonly firstStart: 'sqlite' | 'etcd'
  /** With false, a removed member logs etcd's error instead of writing a tombstone, as k3s does by chance. */
  readonly writesTombstone: boolean
  /** Whether to create processes, mounts and links that outlive the unit. */
  readonly sideEffects: boolean
}

const DEFAULTS: FakeK3sSettings = {
  unpackMs: 50,
  apiMs: 150,
  kubeletMs: 100,
  settleMs: 300,
  retryMs: 2000,
  configRetryMs: 5000,
  lockWaitMs: 5000,
  heartbeatMs: 10_000,
  graceMs: 50_000,
  dieAt: undefined,
  dieAlways: false,
  promoteMs: LEARNER_CHECK_INTERVAL_MS,
  manifestsMs: 1000,
  etcdTestMs: 500,
  etcd: '/usr/lib/drover-lab/etcd',
  firstStart: 'sqlite',
  writesTombstone: true,
  sideEffects: true,
}

const readJson = (file: string): Record<string, unknown> => {
  try {
    const value: unknown = JSON.parse(readFileSync(file, 'utf8'))
    return typeof value === 'object' && value !== null ? { ...value } : {}
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return {}
    throw error
  }
}

/** Reads the fake k3s's settings. Throws on an unknown key or wrong type, so typos in tests are noticed. */
export function readSettings(file: string): FakeK3sSettings {
  const overrides = readJson(file)
  for (const [key, value] of Object.entries(overrides)) {
    if (!(key in DEFAULTS)) throw new Error(`${file}: unknown setting ${key}`)
    const wanted = Object.entries(DEFAULTS).find(([name]) => name === key)?.[1]
    if (wanted !== undefined && typeof value !== typeof wanted)
      throw new Error(`${file}: ${key} must be a ${typeof wanted}`)
  }
  const dieAt = CRASH_POINTS.find((point) => point === overrides['dieAt'])
  if (overrides['dieAt'] !== undefined && dieAt === undefined)
    throw new Error(`${file}: dieAt must be one of ${CRASH_POINTS.join(', ')}`)
  return { ...DEFAULTS, ...overrides, dieAt }
}
