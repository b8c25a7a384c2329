import { DroverError, orderSecretSealContext, STEPS, type TypedOrder } from '@drover/protocol'
import { fromBase64Url, fromUtf8, unsealSecret } from '@drover/protocol/node'
import { namedSecretOf } from '@drover/protocol/secrets'

/**
 * Decrypts the secrets that a step needs from its order. Throws step.secret if one is missing or wasn't
 * encrypted for this host.
 */
export const decryptOrderSecrets = async (
  order: TypedOrder,
  sealKey: () => Promise<Uint8Array>,
): Promise<Readonly<Record<string, string>>> => {
  const definition = STEPS[order.kind] as { readonly secrets: (params: unknown) => readonly string[] }
  const secrets: Record<string, string> = {}
  for (const name of definition.secrets(order.params)) {
    const sealed = fromBase64Url(order.sealed[name] ?? '')
    if (sealed === null || sealed.length === 0)
      throw new DroverError('step.secret', `the order doesn't have the secret ${name}`)
    const opened = await unsealSecret(sealed, orderSecretSealContext(order, name), await sealKey())
    if (!opened.ok)
      throw new DroverError('step.secret', `the secret ${name} can't be decrypted: ${opened.reason}`)
    const text = fromUtf8(opened.secret)
    if (text === null || (namedSecretOf(name) === null && !/^[\x21-\x7e]{1,512}$/.test(text)))
      throw new DroverError('step.secret', `the secret ${name} isn't plain text`)
    secrets[name] = text
  }
  return secrets
}
