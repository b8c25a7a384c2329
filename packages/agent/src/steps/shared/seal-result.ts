import { clusterTokensSealContext, DroverError, type Order, type TypedOrder } from '@drover/protocol'
import { fromBase64Url, sealSecret, toBase64Url, utf8 } from '@drover/protocol/node'

/** Returns the requester's public key from an order. `content` names what it is for, in the error. */
export const recipientKeyOf = ({ answerTo }: Pick<Order, 'answerTo'>, content: string): Uint8Array => {
  const key = answerTo === null ? null : fromBase64Url(answerTo)
  if (key?.length !== 32)
    throw new DroverError('step.secret', `the order has no key to encrypt ${content} with`)
  return key
}

/** Encrypts a cluster's tokens or named secrets for the coordinator. */
export const sealForCoordinator = async (order: TypedOrder, values: object): Promise<string> => {
  const key = recipientKeyOf(order, 'the tokens')
  return toBase64Url(await sealSecret(utf8(JSON.stringify(values)), clusterTokensSealContext(order), key))
}
