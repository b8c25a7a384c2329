import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { nextK3sBinary } from './drover/k3s-binary.ts'
import { openQuickStart, type QuickStart } from './drover/quick-start.ts'
import { upLineFor } from './guest/quick-start-tests.ts'
import { skipOrFail } from './skip-or-fail.ts'

describe.skipIf(skipOrFail())(
  'drover up on a host with a web server and two addresses',
  { timeout: 900_000 },
  () => {
    let tour: QuickStart
    const upLine = (): string => upLineFor(tour, ['root@10.0.0.11']).trim()

    beforeAll(async () => {
      tour = await openQuickStart({ name: 'beside', hosts: [{ name: 'one' }] })
      await tour.lab.host('one').must(`ip address add 10.0.0.5/30 dev eth0
      systemd-run systemd-socket-activate --listen 80 --accept --inetd sh -c "sed -un '/^.\\$/q'; printf 'HTTP/1.0 200 OK\\r\\n\\r\\nmy site'"`)
      await tour.type(tour.blocks.install)
    }, 900_000)
    afterAll(() => tour.close())

    test('the port is named before the question, and a refusal changes nothing', async () => {
      const terminal = tour.typeOnTerminal(upLine())
      await terminal.answer(/Go ahead\? \[y\/N\]/, 'n\n')
      const { code, screen } = await terminal.ended
      expect(screen).toMatch(/ports are in use: 80 on \S*10\.0\.0\.11[^]*add --no-traefik[^]*Go ahead/)
      expect(code).toBe(3)
    })

    test("with --no-traefik the site still answers, and the Node has the route's source address", async () => {
      const output = await tour.type(`${upLine()} --no-traefik --yes`)
      expect(output).not.toContain('in use')
      expect(output).toMatch(/That context ends with your token, on \d{4}-/)
      expect(await tour.type('cat home.yaml')).toContain('disable: [traefik]')
      expect(await tour.type('drover status home')).toMatch(/^one +server +10\.0\.0\.11 /m)
      expect(await tour.type("curl -s --noproxy '*' http://10.0.0.11")).toBe('my site')
    })

    test('--admin-kubeconfig gives the kind that outlives the token, and the JSON says so', async () => {
      const { kubeconfig } = JSON.parse(
        await tour.type(`${upLine()} --admin-kubeconfig --yes -o json 2>/dev/null`),
      ) as { kubeconfig: object }
      expect(kubeconfig).toMatchObject({ kind: 'admin', expiresAt: null })
      expect(await tour.type('kubectl get nodes')).toMatch(/^one +Ready/m)
    })

    test('backup create and upgrade k3s work without further options, and the spec file follows', async () => {
      expect(await tour.type('drover backup create')).toMatch(/backed up the objects of home as snapshot/)
      const next = await nextK3sBinary(tour.laptop.home, tour.k3s)
      await tour.type(`drover artifacts import ${next.path} --version ${next.version}
      drover upgrade k3s home --yes --wait`)
      expect(await tour.type('cat home.yaml')).toContain(`version: ${next.version} # a release tag`)
      expect(await tour.type('kubectl get nodes')).toContain(next.version)
    })
  },
)
