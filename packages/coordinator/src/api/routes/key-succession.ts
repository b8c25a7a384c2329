import { signSuccession, toBase64Url } from '@drover/protocol/node'
import type { Context } from '../../context/context.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import type { Handlers } from '../types.ts'

/** The keys and epoch don't change while the coordinator runs, so the record is signed once. */
const recordOf = memoizeByIdentity(({ keys: { signing, pin }, epoch }: Context): string =>
  signSuccession({ serial: epoch, key: toBase64Url(signing.publicKey), pin }, signing),
)

/**
 * Serves the signed chain of key changes, with which clients that know an older key verify that this is the
 * same coordinator.
 */
export const keySuccessionHandlers: Handlers<'succession'> = {
  'succession.read': async (context) => ({
    succession: [...context.keys.succession, recordOf(context)],
  }),
}
