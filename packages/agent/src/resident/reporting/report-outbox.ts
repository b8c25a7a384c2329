import type { OrderReport } from '@drover/protocol'
import { isFinalReport } from '../../core/step-machine.ts'
import type { OrderService } from '../../runner/executor.ts'

/**
 * Dependencies of the outbox. With `ack`, `send` resolves once the coordinator has stored the report, and
 * rejects if the session ends first.
 */
export type ReportOutboxOptions = {
  readonly orders: Pick<OrderService, 'acknowledge' | 'pending'>
  readonly send: (report: OrderReport, ack: boolean) => Promise<void>
  /** Called when the coordinator has stored a result. */
  readonly onStored: () => void
}

/**
 * Sends step reports to the coordinator. Final results are resent until acknowledged; other reports are sent
 * once.
 */
export type ReportOutbox = {
  readonly deliver: (report: OrderReport) => void
  /** Resends every unacknowledged result. Called when a session opens. */
  readonly resend: () => void
}

/**
 * Creates an outbox that reads pending reports from the journal, so that none are lost when the process
 * exits.
 */
export const createReportOutbox = ({ orders, send, onStored }: ReportOutboxOptions): ReportOutbox => {
  const inFlight = new Set<string>()
  const deliver = (report: OrderReport): void => {
    const isFinal = isFinalReport(report)
    const key = `${report.order} ${String(report.attempt)}`
    if (isFinal && inFlight.has(key)) return
    if (isFinal) inFlight.add(key)
    const sent = send(report, isFinal).then(() => {
      if (!isFinal) return
      onStored()
      orders.acknowledge(report)
    })
    // An unacknowledged result is resent in the next session.
    sent
      .catch(() => undefined)
      .finally(() => inFlight.delete(key))
      .catch(() => undefined)
  }
  return {
    deliver,
    resend: () => {
      for (const report of orders.pending()) deliver(report)
    },
  }
}
