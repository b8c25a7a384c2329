import {
  type HostId,
  type Order,
  orderSecretSealContext,
  STEPS,
  type StepKind,
  type TypedOrder,
} from '@drover/protocol'
import type { SignedOrderText } from '@drover/protocol/wire'
import {
  generateEncryptionKeyPair,
  generateSigningPair,
  encodeJsonBytes,
  type RawKeyPair,
  sealSecret,
  signingKeyFromSeed,
  type SigningKey,
  signOrder,
  toBase64Url,
  utf8,
  toVerifyKey,
  type VerifyKey,
} from '@drover/protocol/node'

/**
 * The keys needed to send a step to a host: the coordinator's signing key, and the host's key pair for
 * encrypted secrets.
 */
export type OrderKeys = {
  readonly coordinator: SigningKey
  readonly verify: VerifyKey
  readonly seal: RawKeyPair
}

export const newOrderKeys = (): OrderKeys => {
  const coordinator = signingKeyFromSeed(generateSigningPair().secret)
  const verify = toVerifyKey(coordinator.publicKey)
  if (verify === null) throw new Error('a fresh key is a good key')
  return { coordinator, verify, seal: generateEncryptionKeyPair() }
}

/** Encrypts a step order's secrets for the host and signs the order, as the coordinator does. */
export const sealAndSign = async (
  keys: OrderKeys,
  order: TypedOrder | Order,
  secrets: Readonly<Record<string, string>>,
): Promise<SignedOrderText> => {
  const definition = STEPS[order.kind as StepKind] as
    | { readonly secrets: (params: unknown) => readonly string[] }
    | undefined
  const sealed: Record<string, string> = {}
  for (const name of definition?.secrets(order.params) ?? []) {
    sealed[name] = toBase64Url(
      await sealSecret(utf8(secrets[name] ?? ''), orderSecretSealContext(order, name), keys.seal.publicKey),
    )
  }
  return signOrder(encodeJsonBytes({ ...order, sealed }), keys.coordinator)
}

export const OTHER_HOST_ID = 'h-bbbbbbbbbbbbbbbb' as HostId
