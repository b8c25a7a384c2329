import { enrol } from './enrol.ts'
import { print, title } from './print.ts'
import { applyExample, fetchKubeconfig, kubectl, type Stage } from './stage.ts'

/** First demo chapter: turns two fresh hosts into a cluster and queries it with kubectl. */
export const bringUp = async (stage: Stage): Promise<void> => {
  const {
    drover,
    k3s,
    servers: [server],
    workers: [worker],
  } = stage
  title('drover artifacts import k3s: the coordinator gets the k3s binary')
  print(await drover.must(['artifacts', 'import', k3s.path, '--version', k3s.version]))
  title('drover install-line: one line for each role, pasted on the hosts')
  await enrol(stage, [
    [server, 'server'],
    [worker, 'worker'],
  ])
  title('drover get hosts -o wide')
  print(await drover.must(['get', 'hosts', '-o', 'wide']))
  title('drover apply -f deploy/examples/small.yaml')
  await applyExample(stage, { file: 'small.yaml', takes: 'from two bare hosts to a cluster' })
  title('drover status')
  print(await drover.must(['status']))
  title('drover kubeconfig home > home.kubeconfig; kubectl --kubeconfig home.kubeconfig get nodes')
  await fetchKubeconfig(stage)
  print(await kubectl(stage, 'get', 'nodes'))
}
