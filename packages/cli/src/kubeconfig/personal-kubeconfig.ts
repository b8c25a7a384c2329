import {
  assembleKubeconfig,
  createKubeconfigKey,
  type KubeconfigBody,
  type PersonalKubeconfig,
} from '@drover/protocol/kubeconfig'
import { formatDuration } from '@drover/protocol/summary'
import type { Io } from '../io.ts'
import { formatAge } from '../render/text/units.ts'
import type { ResourceListing } from '../render/text/list-output.ts'

const PROGRESS_AFTER_MS = 3000

/** Awaits a call that a server has to answer, and says so if it takes long. */
const withProgress = async <T>(io: Io, cluster: string, call: Promise<T>): Promise<T> => {
  const timer = setTimeout(() => io.err(`waiting for a server of ${cluster} to answer\n`), PROGRESS_AFTER_MS)
  try {
    return await call
  } finally {
    clearTimeout(timer)
  }
}

/** Gets a personal kubeconfig. Its private key is created here, and is sent nowhere. */
export const fetchPersonalKubeconfig = async (
  io: Io,
  cluster: string,
  wanted: Omit<KubeconfigBody, 'request'>,
): Promise<{ readonly text: string; readonly details: PersonalKubeconfig }> => {
  const client = io.client()
  const key = await createKubeconfigKey(crypto.subtle, wanted.user ?? (await client.call('access.own')).name)
  const body = { ...wanted, request: key.request }
  const issued = await withProgress(
    io,
    cluster,
    client.call('kubeconfig.issue', { params: { name: cluster }, body }),
  )
  const { server: _server, ca: _ca, certificate: _certificate, ...details } = issued
  // The everyday context has the plain name of its cluster.
  const names = wanted.everyday === true ? { server: issued.server, cluster } : issued
  return { text: assembleKubeconfig(issued, key, names), details }
}

export const revokePersonalKubeconfigs = (
  io: Io,
  cluster: string,
  target: string,
): Promise<PersonalKubeconfig[]> =>
  withProgress(io, cluster, io.client().call('kubeconfig.revoke', { params: { name: cluster, target } }))

export const kubeconfigListing = (cluster: string, now: number): ResourceListing<PersonalKubeconfig> => ({
  name: ({ id }) => id,
  columns: [
    ['ID', ({ id }) => id],
    ['USER', ({ user }) => user],
    ['ROLE', ({ role }) => role],
    ['STATE', ({ state }) => state],
    [
      'EXPIRES IN',
      ({ state, expiresAt }) =>
        state !== 'revoked' && expiresAt > now ? formatDuration(expiresAt - now) : '-',
    ],
    ['ISSUED', ({ issuedAt }) => formatAge(now, issuedAt)],
    ['BY', ({ issuedBy }) => issuedBy],
  ],
  none: `${cluster} has no personal kubeconfigs. To get one: drover kubeconfig ${cluster} --role view --merge`,
})
