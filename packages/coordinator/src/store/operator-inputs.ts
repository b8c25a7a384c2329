// A template creates a cluster without a review, so it must know which labels and secrets no admin has set.
import { type ApiRole, hasPermission } from '@drover/protocol'
import type { Db } from './db.ts'
import { readSetting, type Setting } from './settings.ts'

type Owner = `${'labels' | 'secrets'}/${string}`

export const readOperatorInputs = async (db: Db, owner: Owner): Promise<readonly string[]> =>
  (await readSetting(db, `operator-inputs/${owner}`)) ?? []

/** Returns what to store when somebody with this role sets or removes these inputs. */
export const operatorInputsAfter = async (
  db: Db,
  owner: Owner,
  { names, role }: { readonly names: readonly string[]; readonly role: ApiRole },
): Promise<readonly Setting[]> => {
  const before = await readOperatorInputs(db, owner)
  const value = [
    ...before.filter((name) => !names.includes(name)),
    ...(hasPermission(role, 'admin') ? [] : names),
  ]
  return value.length === before.length ? [] : [{ key: `operator-inputs/${owner}`, value }]
}

/** Returns what to store when a host gets the labels of other hosts, and perhaps more from an operator. */
export const inheritedOperatorLabels = async (
  db: Db,
  host: string,
  { from, added = [] }: { readonly from: readonly string[]; readonly added?: readonly string[] },
): Promise<readonly Setting[]> => {
  const inherited = await Promise.all(from.map((id) => readOperatorInputs(db, `labels/${id}`)))
  const value = [...new Set([...inherited.flat(), ...added])]
  return value.length === 0 ? [] : [{ key: `operator-inputs/labels/${host}`, value }]
}
