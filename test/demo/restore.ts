import { print, printTitle } from './print.ts'
import { kubectl, type DemoContext } from './demo-context.ts'

const LIST_CONFIGMAPS = ['-n', 'default', 'get', 'configmaps', '-o', 'name'] as const

/** Third chapter of the two-hosts demo: takes a snapshot, deletes a ConfigMap and restores it. */
export const demoRestore = async (stage: DemoContext): Promise<void> => {
  const { drover, clock } = stage
  const LONG_TIMEOUT = { timeoutMs: 900_000 }
  printTitle('kubectl create configmap important; drover snapshot create home')
  print(await kubectl(stage, '-n', 'default', 'create', 'configmap', 'important', '--from-literal=word=kept'))
  print(await clock.time('snapshot', () => drover.must(['snapshot', 'create', 'home'], LONG_TIMEOUT)))
  print(await drover.must(['get', 'snapshots']))
  printTitle('kubectl delete configmap important: oops')
  print(await kubectl(stage, '-n', 'default', 'delete', 'configmap', 'important'))
  print(await kubectl(stage, ...LIST_CONFIGMAPS))
  printTitle('drover restore home --latest')
  print(
    await clock.time('restore', () =>
      drover.must(['restore', 'home', '--latest', '--confirm', 'home', '--wait'], LONG_TIMEOUT),
    ),
  )
  printTitle('kubectl get configmaps')
  const names = await kubectl(stage, ...LIST_CONFIGMAPS)
  print(names)
  if (!names.includes('configmap/important')) throw new Error('the deleted configmap is not back')
}
