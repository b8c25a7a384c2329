import { execFileSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { createTestCa, type IssuedCertificate } from '../kit/tls/test-ca.ts'
import { ensureSharedReleaseBuild } from './drover/release.ts'
import type { Host } from './host.ts'
import { type Lab, openLab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const NAME = 'drover.test'
const WEB = `https://${NAME}:9443`
const TLS = '/etc/drover-coordinator/tls'
const ca = await createTestCa()

describe.skipIf(skipOrFail())(
  "the operator's certificate on the installed service, at the name that hosts use",
  () => {
    const work = mkdtempSync(join(tmpdir(), 'drover-web-tls-'))
    let lab: Lab
    let host: Host

    const setUpWith = (folder: string) =>
      host.sh(
        `drover-coordinator web-tls --url ${WEB} --cert ${folder}/fullchain.pem --key ${folder}/privkey.pem`,
      )
    const deploy = async ({ cert, key }: IssuedCertificate): Promise<void> => {
      await host.writeFile('/root/fullchain.pem', cert)
      await host.writeFile('/root/privkey.pem', key)
      await host.must(`install -D -o drover -m 600 -t ${TLS} /root/fullchain.pem /root/privkey.pem`)
    }
    const outputHas = (command: string, text: string): Promise<string> =>
      until(`${command} to print ${text}`, async () => {
        const { stdout, stderr } = await host.sh(command)
        return `${stdout}${stderr}`.replaceAll(/\s+/g, ' ').includes(text) ? stdout : null
      })
    const isServed = ({ cert }: IssuedCertificate): Promise<string> =>
      outputHas(
        `curl -fsS --cacert /root/ca.pem -o /dev/null -w '%{certs}' ${WEB}/api/v1/health`,
        String(new X509Certificate(cert)).replaceAll(/\s+/g, ' '),
      )
    const pid = (): Promise<string> => host.must('systemctl show -p MainPID --value drover-coordinator')

    beforeAll(async () => {
      const release = await ensureSharedReleaseBuild(work)
      lab = await openLab({ name: `web-tls-${String(process.pid)}`, hosts: [{ name: 'one' }] })
      host = lab.host('one')
      await host.writeFile(
        '/root/release.tar',
        execFileSync('tar', ['cC', release, '.'], { maxBuffer: 2 ** 30 }),
      )
      await host.writeFile('/root/ca.pem', ca.pem)
      await host.must(
        `echo ${host.address} ${NAME} >>/etc/hosts; mkdir release; tar xf release.tar -C release`,
      )
      await host.must(
        `chmod +x release/node; sh release/install-coordinator.sh && drover init --advertise ${NAME}`,
      )
    })
    afterAll(async () => {
      await lab.close()
      rmSync(work, { recursive: true })
    })

    test("files that the service's sandbox hides, or that its user can't read, are refused with a fix", async () => {
      await deploy(await ca.issue(NAME))
      await host.must(
        'cp /root/*.pem /tmp; chmod 644 /tmp/*.pem; install -D -m 640 -t /etc/root-only /root/*.pem',
      )
      expect(await setUpWith('/tmp')).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('sandbox hides') as string,
      })
      expect((await setUpWith('/etc/root-only')).stderr).toMatch(
        /permission denied[^]*sudo install -D -o drover/,
      )
    })

    test('curl trusts the certificate, a join command and its agent keep the pin, and a renewal needs no restart', async () => {
      const before = await pid()
      const first = await ca.issue(NAME)
      const renewed = await ca.issue(NAME)
      await deploy(first)
      expect((await setUpWith(TLS)).code).toBe(0)
      await isServed(first)
      expect(await host.must('drover open')).toMatch(`${WEB}/sign-in#`)
      const line = await host.must('drover join-command --quiet')
      expect(line).toContain(`https://${NAME}:8443`)
      await host.must(line)
      await outputHas('drover get hosts', 'connected')
      await deploy(renewed)
      await isServed(renewed)
      expect(await pid()).toBe(before)
    })

    test('a key that only a group of the service may read is accepted and served', async () => {
      const issued = await ca.issue(NAME)
      await deploy(issued)
      await host.must(`groupadd keys; usermod -aG keys drover; chown root:keys ${TLS}/*; chmod 640 ${TLS}/*`)
      await host.must('systemctl restart drover-coordinator')
      expect((await setUpWith(TLS)).code).toBe(0)
      await isServed(issued)
    })

    test('with an unreadable key the coordinator still starts, says why, and links to its main port', async () => {
      await host.must(`chmod 600 ${TLS}/privkey.pem; systemctl restart drover-coordinator`)
      await outputHas('drover status', 'privkey.pem: permission denied')
      await outputHas('drover get hosts', 'connected')
      expect(await host.must('drover open')).toMatch(`https://${NAME}:8443/sign-in#`)
    })
  },
)
