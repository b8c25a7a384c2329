import { secretValueError, type SetSecretResponse } from '@drover/protocol/secrets'
import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'

export const requireSecretValue = (name: string, value: string): void => {
  const reason = secretValueError(value)
  if (reason !== null)
    throw new CliError(2, `the value of ${name} ${reason}`, {
      remedy: 'Nothing was stored. A secret is text of 1 byte to 12 KiB.',
    })
}

/** Stores a value as a secret of a cluster, which need not exist yet. */
export const setNamedSecret = async (
  io: Io,
  { cluster, name, value }: { readonly cluster: string; readonly name: string; readonly value: string },
): Promise<SetSecretResponse> => {
  requireSecretValue(name, value)
  return io.client().call('secret.set', { params: { name: cluster, secret: name }, body: { value } })
}
