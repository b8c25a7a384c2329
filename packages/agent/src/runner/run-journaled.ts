import { renameSync, writeFileSync } from 'node:fs'
import {
  DroverError,
  isSameJson,
  type OrderReport,
  orderSecretSealContext,
  STEPS,
  type TypedOrder,
} from '@drover/protocol'
import { fromBase64Url, fromUtf8, unsealSecret } from '@drover/protocol/node'
import { namedSecretOf } from '@drover/protocol/secrets'
import {
  type AgentSettings,
  DEFAULT_RELEASE_URL,
  parseAgentSettings,
  parseCoordinatorEndpoints,
  parseLastCoordinatorUrl,
  parseRotatedPin,
} from '../core/agent-settings.ts'
import { parseProxyFile, PROXY_FILE } from '../core/linux/proxy-file.ts'
import { checkJobClusterMembership } from '../core/schedule/job-order.ts'
import type { FinalRecord } from '../core/step-machine.ts'
import type { HostWriter } from '../host/host.ts'
import { readAppliedRevision } from '../host/read/applied-revision.ts'
import { HOST_PATHS, readClaim, readClaimFile } from '../host/read/k3s-markers.ts'
import { absolutePath } from '../host/path.ts'
import { loadStepModule } from '../steps/index.ts'
import { undoDirOf } from '../steps/shared/rollback-copies.ts'
import { checkOrderPolicy, type CoordinatorSigningKeys, readJournaledOrder } from './accept-order.ts'
import { type AttemptId, type JournalAppendHook, openJournal } from './journal.ts'
import { progressPath } from './journal-store.ts'
import { runStepPhases } from './run-step-phases.ts'
import type { TimerClock } from '../host/progress-timer.ts'

/**
 * Decrypts the secrets that a step needs from its order. Throws step.secret if one is missing or wasn't
 * encrypted for this host.
 */
export const decryptOrderSecrets = async (
  order: TypedOrder,
  sealKey: () => Promise<Uint8Array>,
): Promise<Readonly<Record<string, string>>> => {
  const definition = STEPS[order.kind] as { readonly secrets: (params: unknown) => readonly string[] }
  const secrets: Record<string, string> = {}
  for (const name of definition.secrets(order.params)) {
    const sealed = fromBase64Url(order.sealed[name] ?? '')
    if (sealed === null || sealed.length === 0)
      throw new DroverError('step.secret', `the order doesn't have the secret ${name}`)
    const opened = await unsealSecret(sealed, orderSecretSealContext(order, name), await sealKey())
    if (!opened.ok)
      throw new DroverError('step.secret', `the secret ${name} can't be decrypted: ${opened.reason}`)
    const text = fromUtf8(opened.secret)
    if (text === null || (namedSecretOf(name) === null && !/^[\x21-\x7e]{1,512}$/.test(text)))
      throw new DroverError('step.secret', `the secret ${name} isn't plain text`)
    secrets[name] = text
  }
  return secrets
}

/** Dependencies of the child process that executes one order. */
export type StepProcessOptions = {
  readonly dir: string
  /** Creates the host interface. The signal aborts its sleeps and downloads. */
  readonly host: (signal: AbortSignal) => HostWriter
  readonly coordinatorKey: () => Promise<CoordinatorSigningKeys>
  /** The host's X25519 secret, 32 bytes. */
  readonly sealKey: () => Promise<Uint8Array>
  readonly hook?: JournalAppendHook
  /** Replaces the real clock in tests. */
  readonly clock?: TimerClock
}

const SETTINGS_FILE = absolutePath('/etc/drover/agent.json')
const ENROLMENT_FILE = absolutePath('/var/lib/drover/enrolment.json')
const COORDINATOR_FILE = absolutePath('/var/lib/drover/coordinator.json')
const SUCCESSION_FILE = absolutePath('/var/lib/drover/succession.json')

/**
 * Loads the agent's settings. The coordinator's address that worked last comes first, then those that it
 * announced, then those set at install time.
 */
export const loadSettings = async (host: HostWriter): Promise<AgentSettings> => {
  const last = parseLastCoordinatorUrl((await host.files.text(COORDINATOR_FILE)) ?? '')
  const announced = parseCoordinatorEndpoints((await host.files.text(ENROLMENT_FILE)) ?? '')
  const configured = parseAgentSettings((await host.files.text(SETTINGS_FILE)) ?? '') ?? {
    releaseBase: DEFAULT_RELEASE_URL,
    coordinators: [],
    pin: null,
  }
  const proxies = parseProxyFile((await host.files.text(absolutePath(PROXY_FILE))) ?? '')
  const pin = parseRotatedPin((await host.files.text(SUCCESSION_FILE)) ?? '') ?? configured.pin
  return {
    ...configured,
    pin,
    proxies,
    coordinators: [...new Set([...last, ...announced, ...configured.coordinators])],
  }
}

/** Executes or resumes one journaled order. Resolves with its final journal record. */
export const runJournaledOrder = async (id: AttemptId, options: StepProcessOptions): Promise<FinalRecord> => {
  const { dir } = options
  const host = options.host(new AbortController().signal)
  const journal = openJournal(dir, id, options.hook)
  try {
    const [first] = journal.records()
    const order = readJournaledOrder(id, first, await options.coordinatorKey())
    const end = await runStepPhases({
      order,
      module: await loadStepModule(order.kind),
      host: options.host,
      journal,
      denial: async () =>
        (await checkOrderPolicy(host, order)) ??
        (first?.type === 'FIRED' ? checkJobClusterMembership(order, await readClaimFile(host)) : null),
      secrets: () => decryptOrderSecrets(order, options.sealKey),
      settings: await loadSettings(host),
      progress: (progress) => writeProgress(dir, { ...id, state: 'progress', ...progress }, id),
      ...(options.clock === undefined ? {} : { clock: options.clock }),
    })
    // A full disk mustn't fail a step that is done.
    if (end.type === 'DONE') await recordRevision(host, order).catch(() => undefined)
    const undoFailed = end.type === 'FAILED' && end.undone === 'undo-failed' // Delete the step's rollback copies, unless the undo failed and the operator may need them.
    if (!undoFailed) await host.files.removeTree(undoDirOf(order)).catch(() => undefined)
    return end
  } finally {
    journal.close()
  }
}

/** Lets a coordinator whose database is from a backup see that a later spec was applied. */
const recordRevision = async (host: HostWriter, { cluster, revision }: TypedOrder): Promise<void> => {
  if (revision === undefined || (await readClaim(host))?.cluster !== cluster) return
  if (!isSameJson(await readAppliedRevision(host), revision))
    await host.files.write(HOST_PATHS.revision, `${JSON.stringify(revision)}\n`, 0o644)
}

/**
 * Writes the step's latest progress to a file next to its journal, for the agent process to read. Losing it
 * is harmless.
 */
const writeProgress = (dir: string, report: OrderReport, id: AttemptId): void => {
  const path = progressPath(dir, id)
  try {
    writeFileSync(`${path}.tmp`, JSON.stringify(report), { mode: 0o600 })
    renameSync(`${path}.tmp`, path)
  } catch {
    // Progress is best effort. A full disk surfaces through the journal instead.
  }
}
