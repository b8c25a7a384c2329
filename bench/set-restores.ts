import { checkStore, startBusyStores, type Store, STORES } from '../test/lab/drover/busy-stores.ts'
import { runOn } from '../test/lab/drover/recovery-story.ts'
import { listVolumes } from '../test/lab/drover/volume-lab.ts'
import type { Host } from '../test/lab/host.ts'
import { measureWithRestic } from './on-site.ts'
import { type BenchRow, median } from './row.ts'

const TITLE = 'restores under load'
const ROUNDS = 30
const DELETE_OLD_VOLUMES = `for volume in $(k3s kubectl get pv -o jsonpath='{.items[?(@.status.phase=="Released")].metadata.name}'); do
  k3s kubectl patch pv $volume -p '{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}'; done`

type Round = { readonly store: Store; readonly isGood: boolean; readonly pauseMs: number | undefined }

/** Backs up all three, restores them in place, and asks each application itself. */
const restoreOnce = async (one: Host): Promise<readonly Round[]> => {
  const before = await Promise.all(STORES.map((store) => checkStore(one, store)))
  await runOn(one, 'drover volume backup home')
  const volumes = await listVolumes(one)
  await runOn(one, `drover volume restore home --namespace stores --yes --wait\n${DELETE_OLD_VOLUMES}`)
  const rounds = STORES.map(async (store, at) => {
    const { isBalanced, atStart } = await checkStore(one, store)
    const { pauseMs } = volumes[`stores/${store}-data`]?.backups[0] ?? {}
    return { store, isGood: isBalanced && atStart >= (before[at]?.count ?? 0), pauseMs }
  })
  return Promise.all(rounds)
}

const rowOf = (store: Store, rounds: readonly Round[]): BenchRow => {
  const pauses = rounds.flatMap(({ pauseMs }) => pauseMs ?? [])
  return {
    name: `bad restores of ${store}; ${String(pauses.length)} paused, for a median of ${String(median(pauses))} ms`,
    value: `${String(rounds.filter(({ isGood }) => !isGood).length)} of ${String(rounds.length)}`,
    limit: '0',
  }
}

/** Counts the restores after which an application lacks an acknowledged write, or has wrong sums. */
export const measureSetRestores = (): Promise<readonly BenchRow[]> =>
  measureWithRestic(TITLE, { name: 'bench-sets', hosts: ['one', 'two'] }, async (site, restic) => {
    await startBusyStores(site, restic)
    const rounds: Round[] = []
    for (let count = 1; count <= ROUNDS; count += 1) {
      const own = await restoreOnce(site.lab.host('one'))
      process.stdout.write(`round ${String(count)}: ${JSON.stringify(own)}\n`)
      rounds.push(...own)
    }
    const byStore = [...Map.groupBy(rounds, ({ store }) => store)]
    return byStore.map(([store, own]) => rowOf(store, own))
  })
