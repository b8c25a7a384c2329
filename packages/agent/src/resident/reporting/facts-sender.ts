// Sends a reading of the facts in the cheapest form that keeps the coordinator up to date.
import type { HostFactsMessage, NodeListReport } from '@drover/protocol'
import { factsDigest, withoutRaftIndex } from '@drover/protocol/node'
import type { HostPollResult } from '../../facts/read-facts.ts'
import type { Link } from '../../link/index.ts'
import { createNodesReporter } from './nodes-reporter.ts'

/**
 * Unchanged facts are confirmed at this age, measured from the start of a read. The coordinator treats facts
 * as stale after 45 s, so they stay fresh even if a read takes 20 s.
 */
const CONFIRM_AFTER_MS = 20_000
/** Unchanged facts are sent in full this often, in case the coordinator has dropped the Nodes. */
const FULL_REPORT_INTERVAL_MS = 600_000

/** `send` resolves once written, and rejects if there is no session. */
export type FactsSenderOptions = {
  readonly send: (message: HostFactsMessage) => Promise<void>
  /** Sends one chunk of a server's node list, before the facts that refer to the list. */
  readonly sendNodes: (message: NodeListReport) => Promise<void>
  /** The connection, which may be able to confirm unchanged facts with a heartbeat. */
  readonly link?: () => Pick<Link, 'confirmEveryMs' | 'heartbeat'> | null
  /** A monotonic clock, in milliseconds. */
  readonly monotonic: () => number
  readonly onError: (error: unknown) => void
}

/** A `forced` reading is sent in full. With `isOwed`, even an unchanged reading is confirmed. */
type Request = {
  readonly startedAt: number
  readonly forced: boolean
  readonly isOwed: boolean
  readonly checkedNow: boolean
}

export type FactsSender = {
  /** Whether a reading differs from the one that was last sent. */
  readonly isChange: (read: HostPollResult) => boolean
  readonly send: (read: HostPollResult, request: Request) => Promise<void>
  /** Starts a session, in which the coordinator has the facts with this digest. */
  readonly onSessionOpen: (storedDigest: string | undefined) => void
}

const textOf = ({ facts, cluster }: HostPollResult): string =>
  JSON.stringify([withoutRaftIndex(facts), cluster])

const digestOf = ({ facts, cluster }: HostPollResult): string => {
  const nodes = cluster?.nodes ? Object.fromEntries(cluster.nodes.map((node) => [node.name, node])) : null
  return factsDigest({ facts, cluster: cluster && { ready: cluster.ready, nodes } })
}

export const createFactsSender = (options: FactsSenderOptions): FactsSender => {
  const { monotonic, onError } = options
  const reportNodes = createNodesReporter({ send: options.sendNodes, monotonic, onError })
  /**
   * `text` is the last reading that the coordinator has. `at` is the start time of the last reading that was
   * sent or confirmed, and `inFullAt` of the last reading that was sent in full.
   */
  const sent = { text: '', at: -Infinity, inFullAt: -Infinity }
  /**
   * `storedDigest` is only valid until the session's first report. `hasNodes` is true once the node list has
   * been sent in this session, which must happen before a report refers to the list.
   */
  const session = { storedDigest: undefined as string | undefined, hasNodes: false }

  const formOfUnchanged = (isOwed: boolean): 'nothing' | 'heartbeat' | 'facts' => {
    const now = monotonic()
    const everyMs = options.link?.()?.confirmEveryMs() ?? null
    const confirmMs = Math.min(CONFIRM_AFTER_MS, ((everyMs ?? Infinity) * 2) / 3)
    if (now - sent.at < confirmMs && !isOwed) return 'nothing'
    return everyMs === null || now - sent.inFullAt >= FULL_REPORT_INTERVAL_MS ? 'facts' : 'heartbeat'
  }
  const chooseForm = (read: HostPollResult, request: Request): 'nothing' | 'heartbeat' | 'facts' => {
    const { storedDigest } = session
    session.storedDigest = undefined
    if (storedDigest !== undefined && !request.checkedNow && storedDigest === digestOf(read)) {
      Object.assign(sent, { text: textOf(read), inFullAt: request.startedAt })
      return 'heartbeat'
    }
    return request.forced || textOf(read) !== sent.text ? 'facts' : formOfUnchanged(request.isOwed)
  }
  const ageOf = ({ startedAt }: Request): number => Math.round(monotonic() - startedAt)
  const sendInFull = async (read: HostPollResult, request: Request): Promise<void> => {
    // Forget the last reading first. If sending fails, a heartbeat must not confirm whatever the coordinator
    // is left with.
    sent.text = ''
    const list = read.cluster?.nodes ?? null
    const nodes = list && (await reportNodes(list, request.forced || !session.hasNodes))
    session.hasNodes ||= nodes !== null
    const cluster = read.cluster && { ready: read.cluster.ready, nodes }
    const mark = request.checkedNow ? { checkedNow: true as const } : {}
    await options.send({ ageMs: ageOf(request), facts: read.facts, cluster, ...mark })
    Object.assign(sent, { text: textOf(read), inFullAt: request.startedAt })
  }
  return {
    isChange: (read) => textOf(read) !== sent.text,
    send: async (read, request) => {
      const form = chooseForm(read, request)
      if (form === 'nothing') return
      if (form === 'facts') await sendInFull(read, request)
      else await options.link?.()?.heartbeat({ factsAgeMs: ageOf(request) })
      sent.at = request.startedAt
    },
    onSessionOpen: (storedDigest) => {
      sent.text = ''
      Object.assign(session, { storedDigest, hasNodes: false })
    },
  }
}
