import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { downloadOrPrepareK3sBinary } from '../lab/drover/k3s-binary.ts'
import { openDroverLab } from '../lab/drover/drover-lab.ts'
import { demoCreateCluster } from '../demo/create-cluster.ts'
import { createDemoTimer } from '../demo/clock.ts'
const work = mkdtempSync('/var/tmp/web-real-')
const k3s = await downloadOrPrepareK3sBinary(work)
console.log(k3s.description)
const drover = await openDroverLab({
  name: 'web',
  hosts: ['node-1', 'node-2'],
  isReal: k3s.isReal,
  say: console.log,
})
try {
  await demoCreateCluster({
    drover,
    k3s,
    clock: createDemoTimer(),
    servers: [drover.lab.host('node-1')],
    workers: [drover.lab.host('node-2')],
  })
  const browse = async (arg) =>
    console.log(
      await drover.lab.admin.exec([process.execPath, '/var/tmp/s/web/test/page/zz-browser.ts', arg], {
        stdin: await drover.must(['open', '--for', '2h', '--qr']),
        timeoutMs: 240_000,
      }),
    )
  await browse('get')
  console.log(await drover.lab.host('node-1').must('free -m; df -m /var/lib/rancher/k3s'))
  const file = '/var/tmp/web-shots/dl/' + readdirSync('/var/tmp/web-shots/dl')[0]
  const kubectl = async (...a) =>
    console.log(a, await drover.lab.admin.exec([k3s.path, 'kubectl', '--kubeconfig', file, ...a]))
  await kubectl('get', 'namespaces')
  await kubectl('get', 'secrets', '-A')
  await drover.lab.host('node-2').must('systemctl stop k3s-agent')
  await browse('revoke')
  await kubectl('get', 'namespaces')
} finally {
  console.log(await drover.close())
  rmSync(work, { recursive: true })
  rmSync('/var/tmp/web-shots/dl', { recursive: true, force: true })
}
