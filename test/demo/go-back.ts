import { print, title } from './print.ts'
import { kubectl, type Stage } from './stage.ts'

const NAMED = ['-n', 'default', 'get', 'configmaps', '-o', 'name'] as const

/** Third chapter of the two-hosts demo: takes a snapshot, deletes a ConfigMap and restores it. */
export const goBack = async (stage: Stage): Promise<void> => {
  const { drover, clock } = stage
  const LONG = { timeoutMs: 900_000 }
  title('kubectl create configmap dear; drover snapshot now home')
  print(await kubectl(stage, '-n', 'default', 'create', 'configmap', 'dear', '--from-literal=word=kept'))
  print(await clock.time('snapshot', () => drover.must(['snapshot', 'now', 'home'], LONG)))
  print(await drover.must(['get', 'snapshots']))
  title('kubectl delete configmap dear: oops')
  print(await kubectl(stage, '-n', 'default', 'delete', 'configmap', 'dear'))
  print(await kubectl(stage, ...NAMED))
  title('drover restore home --latest')
  print(
    await clock.time('restore', () =>
      drover.must(['restore', 'home', '--latest', '--confirm', 'home', '--wait'], LONG),
    ),
  )
  title('kubectl get configmaps')
  const names = await kubectl(stage, ...NAMED)
  print(names)
  if (!names.includes('configmap/dear')) throw new Error('the deleted configmap is not back')
}
