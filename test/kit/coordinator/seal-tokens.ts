import { type Order, type OrderReport, clusterTokensSealContext } from '@drover/protocol'
import { fromBase64Url, sealSecret, toBase64Url, utf8 } from '@drover/protocol/node'

/** Encrypts k3s tokens for the coordinator, as a server does when it returns them in a step's result. */
export const sealTokens = async (order: Order, tokens: object | null): Promise<string> => {
  const key = fromBase64Url(order.answerTo ?? '') ?? new Uint8Array()
  return toBase64Url(await sealSecret(utf8(JSON.stringify(tokens)), clusterTokensSealContext(order), key))
}

/**
 * Adds what the adoption of a host reports to the step's result: the first server's tokens, and named
 * secrets.
 */
export const withAdoptedTokens = async (
  ledger: readonly Order[],
  report: OrderReport,
): Promise<OrderReport> => {
  const order = ledger.find(({ id, kind }) => id === report.order && kind === 'k3s.adopt')
  if (order === undefined || report.state !== 'done') return report
  const { tells, reports } = order.params as { readonly tells: boolean; readonly reports?: object }
  const values = Object.fromEntries(
    Object.keys(reports ?? {}).map((name) => [name, `${name} of ${order.audience}`]),
  )
  const result = {
    ...(tells ? { sealed: await sealTokens(order, { server: 'adopted', agent: 'adopted' }) } : {}),
    ...(reports === undefined ? {} : { sealedSecrets: await sealTokens(order, values) }),
  }
  return { ...report, result }
}
