import { deleteNamedSecret, secretListView, setNamedSecret } from '../../clusters/named-secrets.ts'
import { readClusterSecrets } from '../../store/cluster-secrets.ts'
import type { Handlers } from '../types.ts'

export const secretHandlers: Handlers<'secret'> = {
  'secret.list': async ({ db, state }) => secretListView(state, await readClusterSecrets(db)),

  'secret.set': (context, { params, body: { value }, principal: { role } }) =>
    setNamedSecret(context, { cluster: params.name, name: params.secret, value, role }),

  'secret.delete': (context, { params }) =>
    deleteNamedSecret(context, { cluster: params.name, name: params.secret }),
}
