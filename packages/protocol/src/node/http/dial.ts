import { connect } from 'node:net'
import type { ProbeReport } from '../../wire-messages/probe.ts'

/**
 * The outcome of a TCP connection attempt and its latency in microseconds, which is null if there was no
 * response.
 */
export type DialResult = Pick<ProbeReport['results'][number], 'outcome' | 'connectUs'>
/** Opens a new TCP connection and closes it immediately. */
export type Dial = (to: { readonly ip: string; readonly port: number }) => Promise<DialResult>

/** The source address (null for any) and timeout of a connection attempt. */
type DialOptions = { readonly from: string | null; readonly withinMs: number }

const OUTCOME_BY_ERROR_CODE: Readonly<Record<string, DialResult['outcome']>> = {
  ECONNREFUSED: 'refused',
  ECONNRESET: 'refused',
  ETIMEDOUT: 'timeout',
}

/**
 * Creates a function that tests a TCP port by connecting to it. A refused connection also proves that the
 * host is reachable, so its latency is recorded too.
 */
export const createTcpDialer =
  ({ from, withinMs }: DialOptions): Dial =>
  ({ ip, port }) =>
    new Promise((resolve) => {
      const began = performance.now()
      const socket = connect({ host: ip, port, ...(from === null ? {} : { localAddress: from }) })
      const end = (outcome: DialResult['outcome']): void => {
        clearTimeout(timer)
        socket.destroy()
        const isAnswer = outcome === 'open' || outcome === 'refused'
        resolve({ outcome, connectUs: isAnswer ? Math.round((performance.now() - began) * 1000) : null })
      }
      const timer = setTimeout(() => end('timeout'), withinMs)
      socket.once('connect', () => end('open'))
      socket.once('error', ({ code }: NodeJS.ErrnoException) =>
        end(OUTCOME_BY_ERROR_CODE[code ?? ''] ?? 'unreachable'),
      )
    })

/** Dials from any source address, with a 3 s timeout. */
export const dial: Dial = createTcpDialer({ from: null, withinMs: 3_000 })
