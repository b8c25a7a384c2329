import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { k3sBinaryAssetName } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { nativeArch } from '../../scripts/package/arches.ts'
import { type K3sBinary, prepareK3sBinary } from './drover/k3s-binary.ts'
import { createLaptop, type Laptop } from './drover/laptop.ts'
import { ensureSharedReleaseBuild } from './drover/release.ts'
import type { Host } from './host.ts'
import { type Lab, openLab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const MIRROR = 'https://localhost:9443'
const FIND_CACHED = 'find /var/lib/drover-coordinator/artifacts -type f'
const ARCH = nativeArch()
const SERVER = `const { readFile, readFileSync } = require('node:fs')
require('node:https').createServer({ key: readFileSync('/srv/mirror.key'), cert: readFileSync('/srv/mirror.crt') }, ({ url }, response) =>
  readFile('/srv/files/' + url.split('/').at(-1), (error, bytes) => response.writeHead(error ? 404 : 200).end(bytes)),
).listen(9443, 'localhost')`

const startMirror = async (host: Host, k3s: K3sBinary): Promise<void> => {
  await host.writeFile('/srv/server.cjs', SERVER)
  await host.writeFile(`/srv/files/${k3sBinaryAssetName(ARCH)}`, readFileSync(k3s.path))
  const create = 'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
  await host.must(`cd /srv/files; echo images >k3s-airgap-images-${ARCH}.tar.zst
sha256sum k3s* >sha256sum-${ARCH}.txt; echo ${k3s.version} >stable; cd /srv
${create} -subj /CN=company -keyout ca.key -out CA.crt
${create} -subj /CN=localhost -addext subjectAltName=DNS:localhost -CA CA.crt -CAkey ca.key -keyout mirror.key -out mirror.crt
systemd-run --quiet --unit=mirror /opt/drover/current/node /srv/server.cjs`)
  await until('the mirror', async () => (await host.sh(`curl -fk ${MIRROR}/stable`)).code === 0 || null)
}

describe.skipIf(skipOrFail())('an HTTPS mirror under a private CA', () => {
  const work = mkdtempSync(join(tmpdir(), 'drover-private-ca-'))
  let lab: Lab
  let laptop: Laptop
  let one: Host
  let k3s: K3sBinary
  const SLOW = { timeoutMs: 600_000 }
  const bundle = `cd /root; drover bundle -f pinned.yaml --arch ${ARCH} --from ${MIRROR}`
  const restart = async (): Promise<void> => {
    await one.must('systemctl restart drover-coordinator')
    const hosts = async () => (await laptop.sh('drover get hosts -o json')).stdout
    await until('the host', async () => /"online": *true/.test(await hosts()) || null, { limitMs: 240_000 })
  }

  beforeAll(async () => {
    k3s = await prepareK3sBinary(work)
    const hosts = [{ name: 'one', node: !k3s.isReal, k3sReal: k3s.isReal }]
    lab = await openLab({ name: `private-ca-${String(process.pid)}`, hosts })
    one = lab.host('one')
    const release = await ensureSharedReleaseBuild(join(work, 'out'))
    laptop = createLaptop(lab, { home: join(work, 'home'), k3s, release })
    await laptop.trust(one)
    await laptop.must(`drover up root@10.0.0.11 -y ${laptop.k3sOptions}`)
    await laptop.must('drover delete cluster home --confirm home --wait')
    await startMirror(one, k3s)
    await one.must(
      `sed -i '0,/{/s|{|{"releaseBase": "${MIRROR}",|' /etc/drover/agent.json /var/lib/drover-coordinator/config.json`,
    )
    const spec = (version: string): string =>
      `cluster: mirrored\nk3s: { version: ${version} }\nservers: { names: [one] }\n`
    await one.writeFile('/root/pinned.yaml', `${spec(k3s.version)}\nvolumeBackups: false\n`)
    writeFileSync(join(laptop.home, 'stable.yaml'), spec('stable'))
    await one.must(`${FIND_CACHED} -delete`)
    await restart()
  })
  afterAll(async () => {
    await lab.close()
    rmSync(work, { recursive: true, force: true })
  })

  test('the CLI prints a command that makes it trust the mirror, and the coordinator names it too', async () => {
    const { code, stderr } = await one.sh(bundle)
    const [, command = ''] = /run `(.*?)`/.exec(stderr.replaceAll(/\s+/g, ' ')) ?? []
    expect([code, command]).toEqual([1, expect.stringContaining('update-ca-certificates')])
    const plan = await laptop.sh('drover plan -f stable.yaml')
    expect((plan.stdout + plan.stderr).replaceAll(/\s+/g, ' ')).toContain(command)
    await one.must(`cd /srv; ${command.replaceAll('sudo ', '')}`, SLOW)
    expect(await one.must(bundle, SLOW)).toContain(`has k3s ${k3s.version}`)
  })

  test('the coordinator resolves a channel there, and a step downloads k3s', async () => {
    await restart()
    await laptop.must('drover apply -f stable.yaml --yes --wait')
    expect(await one.must('k3s --version')).toContain(k3s.version)
    expect(await one.must(FIND_CACHED)).toBe('')
  })
})
