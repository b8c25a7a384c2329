import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { runOn } from './dhcp.ts'
import { openQuickStart, type QuickStart } from './drover/quick-start.ts'
import { upLineFor } from './guest/quick-start-tests.ts'
import type { Lab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { withCommandPrefix } from './vantage.ts'

const GUIDE = readFileSync(new URL('../../docs/guides/load-balancer.md', import.meta.url), 'utf8')
const [NGINX = '', ADVERTISE = '', CONNECT = ''] = [...GUIDE.matchAll(/```\w+\n([^`]+)```/g)].map(
  ([, text]) => text?.trim(),
)
const NAME = '10.0.0.13 drover.example.com\n'
const HOSTS = [
  { name: 'one' },
  { name: 'box', suite: 'trixie' },
  {
    name: 'balancer',
    imageScript: 'apt-get install -y --no-install-recommends nginx libnginx-mod-stream ssl-cert',
  },
] as const
const WEB_SITE = 'server { listen 127.0.0.1:4443 ssl; include snippets/snakeoil.conf; }'

const withName = async (lab: Lab): Promise<Lab> => {
  const hosts = join(lab.folder, 'laptop-hosts')
  writeFileSync(hosts, `${readFileSync('/etc/hosts', 'utf8')}\n${NAME}`)
  return {
    ...lab,
    admin: withCommandPrefix(lab.admin, [
      'unshare',
      '--mount',
      'sh',
      '-ec',
      'mount --bind "$0" /etc/hosts; exec "$@"',
      hosts,
    ]),
  }
}

describe.skipIf(skipOrFail())('a coordinator behind nginx, as in the guide', { timeout: 600_000 }, () => {
  let tour: QuickStart

  beforeAll(async () => {
    tour = await openQuickStart({ name: 'load-balancer', hosts: HOSTS, prepareNetwork: withName })
    const { lab } = tour
    await tour.type(`${tour.blocks.install}\n${upLineFor(tour, ['root@10.0.0.11'])} --yes`)
    for (const host of lab.hosts()) await host.must('cat >>/etc/hosts', { stdin: NAME })
    await lab.host('balancer').writeFile('/etc/nginx/conf.d/site.conf', WEB_SITE)
    await lab.host('balancer').must('cat >>/etc/nginx/nginx.conf; systemctl reload nginx', { stdin: NGINX })
    await lab.host('one').must(ADVERTISE.replace('sudo ', ''))
    await tour.type(CONNECT)
    await runOn(
      lab.router,
      `nft 'table bridge lab { chain forward { type filter hook forward priority 0; ip saddr != 10.0.0.13 tcp dport 8443 drop; }; }'`,
    )
  }, 900_000)
  afterAll(() => tour.close())

  test('a host joins and gets its cluster through port 443', async () =>
    expect(await tour.type(`${upLineFor(tour, ['root@10.0.0.12'])} --name shop --yes`)).toContain(
      'shop is up',
    ))

  test('the relay carries kubectl and ssh', async () => {
    await tour.lab
      .host('box')
      .writeFile('/etc/drover/policy.json', '{ "version": 1, "relay": { "ssh": true } }')
    await tour.type('echo "relay: true" >>shop.yaml; drover apply -f shop.yaml --yes --wait')
    await tour.laptop.block('ip daddr 10.0.0.12')
    expect(await tour.type('drover kubeconfig shop --merge 2>&1; kubectl get nodes')).toMatch(
      /relay[^]*box +Ready/,
    )
    const login = await tour.type('drover token create --role admin --ssh -o json | drover login 2>&1')
    expect(login).toContain('Renewed your kubeconfig for shop')
    expect(await tour.type('drover ssh -n -o StrictHostKeyChecking=accept-new root@box uname -n')).toBe(
      'box\n',
    )
  })

  test('failed logins through the relay are penalised, until sshd exempts it as the error advises', async () => {
    // On a slow machine, the default penalties expire before they add up.
    await tour.lab
      .host('box')
      .must(
        'echo PerSourcePenalties noauth:60 authfail:60 >/etc/ssh/sshd_config.d/lab.conf; systemctl restart ssh',
      )
    await tour.type('! drover ssh -n -o BatchMode=yes nobody-here@box true')
    const exemption = 'PerSourcePenaltyExemptList 127.0.0.1'
    expect(await tour.type('! drover ssh -n root@box true 2>&1')).toContain(exemption)
    expect(await tour.lab.host('box').journal('ssh')).toContain('penalty')
    await tour.lab
      .host('box')
      .must(`echo ${exemption} >>/etc/ssh/sshd_config.d/lab.conf; systemctl restart ssh`)
    await tour.type('! drover ssh -n -o BatchMode=yes nobody-here@box true')
    expect(await tour.type('drover ssh -n root@box uname -n')).toBe('box\n')
  })

  test('a proxy that ends TLS is named as the likely cause', async () => {
    const { line } = JSON.parse(await tour.type('drover join-command -o json')) as { line: string }
    await tour.lab
      .host('balancer')
      .must('sed -i /drover.example.com/d /etc/nginx/nginx.conf; systemctl restart nginx')
    const box = tour.lab.host('box')
    expect(await tour.type('! drover get hosts 2>&1')).toContain('pass TCP through')
    expect((await box.sh(`set +eu; ${line}`)).stderr).toContain('pass TCP through')
    await expect
      .poll(() => box.journal('drover-agent'), { timeout: 120_000, interval: 2000 })
      .toContain('pass TCP through')
  })
})
