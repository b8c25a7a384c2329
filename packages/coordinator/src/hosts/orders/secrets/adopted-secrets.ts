// The passwords and keys in an adopted k3s's files. They become named secrets, and travel like its tokens.
import { createMessage, type Message, type ResolvedConfig } from '@drover/protocol'
import { SECRET_OF_OPTION } from '@drover/protocol/files'
import { fromUtf8, utf8 } from '@drover/protocol/node'
import { secretValueError } from '@drover/protocol/secrets'
import * as z from 'zod'
import type { Context } from '../../../fleet/context.ts'
import type { FleetState } from '../../../fleet/state/fleet-state.ts'
import { hostNameOf } from '../../../fleet/state/host-name.ts'
import { clusterSecretId, hostSecretId, readClusterSecrets } from '../../../store/cluster-secrets.ts'
import type { OrderRow } from '../../../store/orders.ts'
import { encryptSecret, readSecret, type SecretRow } from '../../../store/secrets.ts'
import { unsealReported } from './adopted-tokens.ts'

/** The names of the secrets that hosts will report when they are adopted, so that nobody has to set them. */
export const secretsToAdopt = (
  { hosts }: FleetState,
  { adopts = [] }: Pick<ResolvedConfig, 'adopts'>,
): ReadonlySet<string> => {
  const all = adopts.flatMap((id) => {
    const host = hosts.get(id)
    return (host?.facts?.value.facts.claim ?? null) === null
      ? (host?.inventory.sections.state?.existing ?? [])
      : []
  })
  // Leave out a secret if some host can't read it from its options. That host needs the stored value,
  // perhaps before another host has reported it.
  const unreadable = Object.entries(SECRET_OF_OPTION).flatMap(([flag, name]) =>
    all.some(({ flags, secrets = [] }) => flags[flag] !== undefined && !secrets.includes(name)) ? [name] : [],
  )
  return new Set(all.flatMap(({ secrets = [] }) => secrets).filter((name) => !unreadable.includes(name)))
}

const ValuesSchema = z.record(
  z.string(),
  z.string().refine((value) => secretValueError(value) === null),
)

const OrderSchema = z.object({ params: z.object({ reports: z.record(z.string(), z.int()).default({}) }) })

/** The revision that the plan gave each secret that the order asks for. */
const reportsOf = ({ bytes }: OrderRow): Readonly<Record<string, number>> =>
  OrderSchema.parse(JSON.parse(fromUtf8(bytes) ?? '')).params.reports

type AdoptedSecrets = { readonly rows: readonly SecretRow[]; readonly messages: readonly Message[] }

/**
 * Returns the named secrets in the result of a `k3s.adopt` order that aren't stored yet. A stored value is
 * never replaced. A value that differs from it is stored as that host's own, which a message says.
 */
export const adoptedNamedSecrets = async (
  context: Pick<Context, 'db' | 'keys' | 'log' | 'now' | 'state'>,
  order: OrderRow,
): Promise<AdoptedSecrets> => {
  const { db, keys, now, state } = context
  const values =
    order.kind === 'k3s.adopt' ? await unsealReported(context, order, ['sealedSecrets', ValuesSchema]) : null
  if (values === null) return { rows: [], messages: [] }
  const { cluster } = order
  const stored = (await readClusterSecrets(db, cluster)).map(clusterSecretId)
  const rows: SecretRow[] = []
  const messages: Message[] = []
  for (const [name, revision] of Object.entries(reportsOf(order))) {
    const id = clusterSecretId({ cluster, name, revision })
    const value = values[name]
    if (value === undefined) continue
    const isFirst = !stored.includes(id)
    if (!isFirst && fromUtf8(await readSecret(db, id, keys.kek)) === value) continue
    const rowId = isFirst ? id : hostSecretId({ cluster, name, revision }, order.host)
    rows.push(await encryptSecret({ id: rowId, value: utf8(value), kek: keys.kek, now: now() }))
    if (!isFirst)
      messages.push(createMessage('adopt.secret-differs', { host: hostNameOf(state, order.host), name }))
  }
  return { rows, messages }
}
