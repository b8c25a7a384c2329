import { deleteNamedSecret, secretListView, setNamedSecret } from '../../clusters/named-secrets.ts'
import type { Handlers } from '../types.ts'
import { readUndeletedSecrets } from '../../clusters/shared-secrets.ts'

export const secretHandlers: Handlers<'secret'> = {
  'secret.list': async (context) => secretListView(context.state, await readUndeletedSecrets(context)),

  'secret.set': (context, { params, body: { value }, principal: { role } }) =>
    setNamedSecret(context, { cluster: params.name, name: params.secret, value, role }),

  'secret.delete': (context, { params, principal: { role } }) =>
    deleteNamedSecret(context, { cluster: params.name, name: params.secret, role }),
}
