import { type Order, type OrderReport, tokensContextOf } from '@drover/protocol'
import { fromText, sealSecret, toText, utf8 } from '@drover/protocol/node'

/** Tokens as a server seals them for the coordinator in the result of an order. */
export const sealTokens = async (order: Order, tokens: object | null): Promise<string> => {
  const key = fromText(order.answerTo ?? '') ?? new Uint8Array()
  return toText(await sealSecret(utf8(JSON.stringify(tokens)), tokensContextOf(order), key))
}

/** A report, with the cluster's tokens added if it ends the adoption of the first server. */
export const withAdoptedTokens = async (
  ledger: readonly Order[],
  report: OrderReport,
): Promise<OrderReport> => {
  const order = ledger.find(({ id, kind }) => id === report.order && kind === 'k3s.adopt')
  if (order === undefined || report.state !== 'done' || !(order.params as { tells: boolean }).tells)
    return report
  return { ...report, result: { sealed: await sealTokens(order, { server: 'adopted', agent: 'adopted' }) } }
}
