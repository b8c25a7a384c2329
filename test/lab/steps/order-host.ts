import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  type ClusterClaim,
  ClusterNameSchema,
  type HostId,
  OrderIdSchema,
  type OrderReport,
  orderSecretSealContext,
  STEPS,
  type StepKind,
  type StepParams,
} from '@drover/protocol'
import {
  generateEncryptionKeyPair,
  generateSigningPair,
  hostIdOf,
  encodeJsonBytes,
  formatPublicKey,
  type RawKeyPair,
  sealSecret,
  signingKeyFromSeed,
  signOrder,
  toBase64Url,
  utf8,
} from '@drover/protocol/node'
import { encodeRecord, type JournalRecord, decodeRecords } from '@drover/agent'
import { bundle } from '../../../scripts/bundle/bundle.ts'
import { LAB_NODE_BINARY } from '../../kit/k3s-double/build.ts'
import type { Host } from '../host.ts'

const AGENT = '/opt/drover/steps.cjs'
const JOURNAL = '/var/lib/drover/journal'

/** Bundles the agent's step runner into one file and returns its contents. */
export const bundleStepRunner = async (): Promise<Uint8Array> => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-bundle-'))
  try {
    const outFile = join(folder, 'children.cjs')
    await bundle({ program: 'children', outFile, version: '1.2.3' })
    return readFileSync(outFile)
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** A coordinator's signing key and one cluster's server and agent tokens. */
export type ClusterCredentials = {
  readonly key: RawKeyPair
  readonly tokens: Readonly<Record<'server-token' | 'agent-token', string>>
}

/** Generates a signing key and tokens for a test cluster. */
export const createClusterCredentials = (): ClusterCredentials => ({
  key: generateSigningPair(),
  tokens: {
    'server-token': toBase64Url(generateSigningPair().secret),
    'agent-token': toBase64Url(generateSigningPair().secret),
  },
})

/** A lab host on which a test runs steps directly, without a coordinator or the Drover agent service. */
export type StepTestHost = {
  readonly host: Host
  readonly id: HostId
  readonly sealPub: Uint8Array
  readonly site: ClusterCredentials
  readonly count: { orders: number }
}

/** Installs the step runner, agent config and keys on a host. Doesn't start the Drover agent service. */
export const prepareStepTestHost = async (
  host: Host,
  site: ClusterCredentials,
  agent: Uint8Array,
): Promise<StepTestHost> => {
  const node = generateSigningPair()
  const seal = generateEncryptionKeyPair()
  const keyFileText = (type: string, pair: RawKeyPair): string =>
    `${JSON.stringify({ type, public: toBase64Url(pair.publicKey), secret: toBase64Url(pair.secret) })}\n`
  await host.writeFile(AGENT, agent, 0o755)
  const config = {
    urls: ['https://10.0.0.1:8443'],
    key: formatPublicKey(site.key.publicKey),
    pin: `sha256//${Buffer.alloc(32).toString('base64')}`,
  }
  await host.writeFile('/etc/drover/agent.json', `${JSON.stringify(config)}\n`)
  await host.must(
    'mkdir -p -m 700 /var/lib/drover /var/lib/drover/keys /var/lib/drover/journal; mkdir -p /var/lib/drover/import',
  )
  await host.writeFile('/var/lib/drover/keys/node.json', keyFileText('ed25519', node), 0o600)
  await host.writeFile('/var/lib/drover/keys/seal.json', keyFileText('x25519', seal), 0o600)
  return { host, id: hostIdOf(node.publicKey), sealPub: seal.publicKey, site, count: { orders: 0 } }
}

const LETTERS = 'abcdefghijklmnopqrstuvwxyz234567'
const CLUSTER = ClusterNameSchema.parse('home')

const sealAll = async (
  on: StepTestHost,
  { names, given }: { names: readonly string[]; given: Readonly<Record<string, string>> },
  order: Parameters<typeof orderSecretSealContext>[0],
): Promise<Record<string, string>> => {
  const sealed: Record<string, string> = {}
  for (const name of names) {
    const token = given[name] ?? on.site.tokens[name === 'server-token' ? 'server-token' : 'agent-token']
    sealed[name] = toBase64Url(await sealSecret(utf8(token), orderSecretSealContext(order, name), on.sealPub))
  }
  return sealed
}

/**
 * Writes a signed request to run one step (an order) to the host's journal, as the Drover agent does on
 * receiving one. Returns the order's ID.
 */
export const writeSignedOrder = async <K extends StepKind>(
  on: StepTestHost,
  kind: K,
  wanted: { params: StepParams<K>; answerTo?: string; secrets?: Readonly<Record<string, string>> },
): Promise<string> => {
  const { params, answerTo = null, secrets = {} } = wanted
  on.count.orders += 1
  const id = OrderIdSchema.parse(
    `ord-${'b'.repeat(14)}${LETTERS[Math.floor(on.count.orders / 32)] ?? 'z'}${LETTERS[on.count.orders % 32] ?? 'z'}`,
  )
  const context = { id, cluster: CLUSTER, audience: on.id, notAfter: 2_000_000_000_000 }
  const definition = STEPS[kind] as { readonly secrets: (params: unknown) => readonly string[] }
  const order = {
    ...context,
    run: null,
    request: null,
    kind,
    params,
    incarnation: 1,
    epoch: 1,
    fence: { resource: 'home', value: 1 },
    attempt: 1,
    createdAt: 0,
    ttlMs: 60_000,
    forecast: null,
    requestedBy: 'lab',
    sealed: await sealAll(on, { names: definition.secrets(params), given: secrets }, context),
    answerTo,
  }
  const signed = signOrder(encodeJsonBytes(order), signingKeyFromSeed(on.site.key.secret))
  await on.host.writeFile(
    `${JOURNAL}/${id}-1.jnl`,
    encodeRecord({ type: 'RECEIVED', ...signed, at: Date.now() }),
    0o600,
  )
  return id
}

/**
 * Returns the systemd-run command that runs an order's step in a transient unit, as the Drover agent starts
 * it.
 */
export const stepCommand = (id: string): readonly string[] => [
  'systemd-run',
  `--unit=drover-step-${id}-1`,
  '--collect',
  '--quiet',
  '--property=UMask=0077',
  '--',
  LAB_NODE_BINARY,
  AGENT,
  'run-step',
  id,
  '1',
]

/** Reads the progress records that the host has written to its journal file for one step order. */
export const readOrderRecords = async (on: StepTestHost, id: string): Promise<readonly JournalRecord[]> => {
  const base64 = await on.host.must(`base64 -w0 ${JOURNAL}/${id}-1.jnl`)
  return decodeRecords(Buffer.from(base64, 'base64')).records
}

/** Long enough for the slowest step, a joining server that waits for the others. */
const STEP_TIMEOUT_MS = 600_000

/** Runs an order's step, waits for its unit to exit and returns the last journal record. */
export const executeOrder = async (on: StepTestHost, id: string): Promise<JournalRecord | undefined> => {
  const [program = '', ...rest] = stepCommand(id)
  const ran = await on.host.exec([program, '--wait', ...rest], { timeoutMs: STEP_TIMEOUT_MS })
  const last = (await readOrderRecords(on, id)).at(-1)
  if (last?.type === 'FAILED') process.stderr.write(`${JSON.stringify(last, null, 1)}\n`)
  if (ran.code !== 0)
    process.stderr.write(`${id}: ${ran.stderr} ${await on.host.journal(`drover-step-${id}-1`)}\n`)
  return last
}

/**
 * Returns the cluster membership record (claim) for a host of the test cluster, given the cluster's first
 * server.
 */
export const testClusterClaim = (firstServer: StepTestHost): ClusterClaim => ({
  cluster: CLUSTER,
  incarnation: 1,
  seed: firstServer.id,
})

/** Reads the progress report that the step process wrote next to its journal. Returns null if there is none. */
export const readOrderProgress = async (on: StepTestHost, id: string): Promise<OrderReport | null> => {
  const text = await on.host.sh(`cat ${JOURNAL}/${id}-1.said`)
  return text.code === 0 ? (JSON.parse(text.stdout) as OrderReport) : null
}
