// What an admin does to the applications with Drover, and which loss Drover states for it.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Volume } from '@drover/protocol/volumes'
import { dumpEntriesFor } from '../../../packages/coordinator/src/core/volumes/databases.ts'
import { DATABASE_CLAIM, NOTES_CLAIM, type StatedLoss } from '../applications/writes.ts'
import type { QuickStart } from './quick-start.ts'
import { setYamlFields } from './walkthrough.ts'

/** `type` runs a command, logs it, and returns all that it has printed. */
export type Admin = { readonly tour: QuickStart; readonly type: (line: string) => Promise<string> }

const PARALLEL_WRITERS = 6

export const changeSpec = async (
  { tour, type }: Admin,
  fields: string,
  options = '--yes --wait',
): Promise<void> => {
  await tour.type('drover get spec home >home.yaml')
  setYamlFields(join(tour.laptop.home, 'drover/home.yaml'), fields)
  await type(`drover apply -f home.yaml ${options}`)
}

/** Returns the line that `drover status` advises for a live copy of PostgreSQL. */
export const dumpLineFor = (claim: string): string => {
  const [namespace = '', name = ''] = claim.split('/')
  return `volumeBackups: { claims: [${dumpEntriesFor('PostgreSQL', [{ namespace, name }])?.entries ?? ''}] }`
}

export const pasteDumpLine = (admin: Admin): Promise<void> => changeSpec(admin, dumpLineFor(DATABASE_CLAIM))

/** Returns the new snapshot's name. */
export const createSnapshot = async ({ type }: Admin): Promise<string> => {
  const screen = await type('drover snapshot create home --wait')
  const [name] = /manual-\w+/.exec(screen) ?? []
  if (name === undefined) throw new Error(`no snapshot is named in:\n${screen}`)
  return name
}

export const restoreSnapshot = ({ type }: Admin, name: string): Promise<string> =>
  type(`drover restore home --snapshot ${name} --confirm home --wait`)

/** Raises the datastore's revision, as a few hours of ordinary use would. */
const writeToApi = async ({ laptop }: QuickStart, writes: number): Promise<void> => {
  const writers = Array.from({ length: PARALLEL_WRITERS }, async (_, writer) => {
    const file = `writes-${String(writer)}.json`
    const item = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { generateName: `${file}-` } }
    const items = Array.from({ length: writes / PARALLEL_WRITERS }, () => item)
    writeFileSync(join(laptop.home, file), JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
    await laptop.must(`kubectl create -f ${file} --validate=false`)
  })
  await Promise.all(writers)
}

/** Takes a snapshot, lets the cluster get far ahead of it, deletes the Ingresses by mistake, and restores it. */
export const restoreDeletedIngresses = async (admin: Admin): Promise<void> => {
  const snapshot = await createSnapshot(admin)
  await writeToApi(admin.tour, 3000)
  await admin.type('kubectl delete ingress --all --all-namespaces')
  await restoreSnapshot(admin, snapshot)
}

/**
 * Returns the losses from the newest backups of these claims until now, as `drover get volumes -o json` dates
 * them.
 */
export const lossesSinceBackups = (volumesJson: string, claims: readonly string[]): readonly StatedLoss[] =>
  (JSON.parse(volumesJson) as Volume[])
    .filter(({ name }) => claims.includes(name))
    .flatMap(({ name, backups: [newest] }) =>
      newest ? [{ claim: name, from: newest.at, to: Date.now() }] : [],
    )

/** Returns the losses that a recovery has printed, each until `to`. */
export const parseStatedLosses = (screen: string, to: number): readonly StatedLoss[] =>
  [...screen.matchAll(/(\S+) loses the writes since (.*?) UTC/g)].map(([, claim = '', since = '']) => ({
    claim,
    from: Date.parse(`${since}Z`),
    to,
  }))

/** Restores a claim's newest backup in place. */
export const restoreVolume = async ({ tour, type }: Admin, claim: string): Promise<readonly StatedLoss[]> => {
  const volumes = await tour.type('drover get volumes home -o json')
  await type(`drover volume restore home ${claim} --yes --wait`)
  return lossesSinceBackups(volumes, [claim])
}

/** Deletes the namespace `notes` with its volume by mistake, and runs the commands that bring both back. */
export const restoreDeletedNamespace = async (admin: Admin): Promise<readonly StatedLoss[]> => {
  const { tour, type } = admin
  await type(`drover volume backup home ${NOTES_CLAIM}`)
  const volumes = await tour.type('drover get volumes home -o json')
  const snapshot = await createSnapshot(admin)
  const volume = await tour.type('kubectl get pvc -n notes data -o jsonpath={.spec.volumeName}')
  await type(`kubectl delete namespace notes && kubectl wait --for delete pv/${volume.trim()} --timeout 120s`)
  const [command] = /drover volume restore home --lost$/m.exec(await restoreSnapshot(admin, snapshot)) ?? []
  if (command === undefined) throw new Error("the restore doesn't offer to restore the lost volume")
  await type(`${command} --yes --wait`)
  return lossesSinceBackups(volumes, [NOTES_CLAIM])
}
