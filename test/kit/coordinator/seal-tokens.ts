import { type Order, type OrderReport, tokensContextOf } from '@drover/protocol'
import { fromText, sealSecret, toText, utf8 } from '@drover/protocol/node'

/** Seals tokens for the coordinator, as a server does in an order's result. */
export const sealTokens = async (order: Order, tokens: object | null): Promise<string> => {
  const key = fromText(order.answerTo ?? '') ?? new Uint8Array()
  return toText(await sealSecret(utf8(JSON.stringify(tokens)), tokensContextOf(order), key))
}

/** Adds the cluster's sealed tokens to a report if it completes the adoption of the first server. */
export const withAdoptedTokens = async (
  ledger: readonly Order[],
  report: OrderReport,
): Promise<OrderReport> => {
  const order = ledger.find(({ id, kind }) => id === report.order && kind === 'k3s.adopt')
  if (order === undefined || report.state !== 'done' || !(order.params as { tells: boolean }).tells)
    return report
  return { ...report, result: { sealed: await sealTokens(order, { server: 'adopted', agent: 'adopted' }) } }
}
