import { renameSync, writeFileSync } from 'node:fs'
import { type OrderReport } from '@drover/protocol'
import {
  type AgentSettings,
  readAgentSettings,
  readEndpoints,
  readFollowedPin,
  RELEASE_BASE,
} from '../core/agent-settings.ts'
import { PROXY_FILE, readProxyFile } from '../core/proxy-file.ts'
import { claimFault } from '../core/schedule/firing-order.ts'
import type { End } from '../core/step-machine.ts'
import type { HostWriter } from '../host/host.ts'
import { readClaim } from '../host/read/k3s-marks.ts'
import { absolutePath } from '../host/path.ts'
import { moduleOf } from '../steps/index.ts'
import { asideFolder } from '../steps/pieces/set-aside.ts'
import type { OrderKeys } from './accept-order.ts'
import { readDenial } from './gate.ts'
import { type AppendHook, type AttemptId, openJournal } from './journal.ts'
import { openSecrets } from './open-secrets.ts'
import { orderIn } from './order-in.ts'
import { saidPath } from './order-book.ts'
import { runVerbs, type StepClock } from './run-verbs.ts'

/** Dependencies of the child process that executes one order. */
export type ChildOptions = {
  readonly dir: string
  /** Creates the host interface. The signal aborts its sleeps and downloads. */
  readonly host: (signal: AbortSignal) => HostWriter
  readonly coordinatorKey: () => Promise<OrderKeys>
  /** The host's X25519 secret, 32 bytes. */
  readonly sealKey: () => Promise<Uint8Array>
  readonly hook?: AppendHook
  /** Replaces the real clock in tests. */
  readonly clock?: StepClock
}

const SETTINGS = absolutePath('/etc/drover/agent.json')
const ENROLMENT = absolutePath('/var/lib/drover/enrolment.json')
const SUCCESSION = absolutePath('/var/lib/drover/succession.json')

/** The addresses most recently announced by the coordinator come before those from the installation. */
const loadSettings = async (host: HostWriter): Promise<AgentSettings> => {
  const told = readEndpoints((await host.files.text(ENROLMENT)) ?? '')
  const set = readAgentSettings((await host.files.text(SETTINGS)) ?? '') ?? {
    releaseBase: RELEASE_BASE,
    coordinators: [],
    pin: null,
  }
  const proxies = readProxyFile((await host.files.text(absolutePath(PROXY_FILE))) ?? '')
  const pin = readFollowedPin((await host.files.text(SUCCESSION)) ?? '') ?? set.pin
  return { ...set, pin, proxies, coordinators: [...new Set([...told, ...set.coordinators])] }
}

/** Executes or resumes one journaled order. Resolves with its final journal record. */
export const runJournaled = async (id: AttemptId, options: ChildOptions): Promise<End> => {
  const { dir } = options
  const host = options.host(new AbortController().signal)
  const journal = openJournal(dir, id, options.hook)
  try {
    const [first] = journal.records()
    const order = orderIn(id, first, await options.coordinatorKey())
    const end = await runVerbs({
      order,
      module: moduleOf(order.kind),
      host: options.host,
      journal,
      denial: async () =>
        (await readDenial(host, order)) ??
        (first?.type === 'FIRED' ? claimFault(order, await readClaim(host)) : null),
      secrets: () => openSecrets(order, options.sealKey),
      settings: await loadSettings(host),
      progress: (progress) => tell(dir, { ...id, state: 'progress', ...progress }, id),
      ...(options.clock === undefined ? {} : { clock: options.clock }),
    })
    const isStuck = end.type === 'FAILED' && end.undone === 'undo-failed' // The operator may need the rollback copies then.
    if (!isStuck) await host.files.removeTree(asideFolder(order)).catch(() => undefined)
    return end
  } finally {
    journal.close()
  }
}

/** Writes the latest progress next to the journal for the resident process. Losing it is harmless. */
const tell = (dir: string, report: OrderReport, id: AttemptId): void => {
  const path = saidPath(dir, id)
  try {
    writeFileSync(`${path}.tmp`, JSON.stringify(report), { mode: 0o600 })
    renameSync(`${path}.tmp`, path)
  } catch {
    // Progress is best effort. A full disk surfaces through the journal instead.
  }
}
