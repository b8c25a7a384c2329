import { type Order, type OrderReport, clusterTokensSealContext } from '@drover/protocol'
import { fromBase64Url, sealSecret, toBase64Url, utf8 } from '@drover/protocol/node'

/** Encrypts k3s tokens for the coordinator, as a server does when it returns them in a step's result. */
export const sealTokens = async (order: Order, tokens: object | null): Promise<string> => {
  const key = fromBase64Url(order.answerTo ?? '') ?? new Uint8Array()
  return toBase64Url(await sealSecret(utf8(JSON.stringify(tokens)), clusterTokensSealContext(order), key))
}

/** Adds the cluster's encrypted k3s tokens to a step's report if that step adopted the first server. */
export const withAdoptedTokens = async (
  ledger: readonly Order[],
  report: OrderReport,
): Promise<OrderReport> => {
  const order = ledger.find(({ id, kind }) => id === report.order && kind === 'k3s.adopt')
  if (order === undefined || report.state !== 'done' || !(order.params as { tells: boolean }).tells)
    return report
  return { ...report, result: { sealed: await sealTokens(order, { server: 'adopted', agent: 'adopted' }) } }
}
