import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { skipWithoutApplications } from './applications/requirements.ts'
import { DATABASE_CLAIM, MEDIA_CLAIM } from './applications/writes.ts'
import {
  changeSpec,
  createSnapshot,
  dumpLineFor,
  lossesSinceBackups,
} from './drover/application-operations.ts'
import { type ApplicationSite, openApplicationSite } from './drover/application-site.ts'
import { skipOrFail } from './skip-or-fail.ts'

const SPEC = `cluster: home
k3s: { version: v1.36 }
servers: { names: [one] }
agents: { names: [two] }
options: { disable: [metrics-server] }
serverOptions: { secrets-encryption: true }`
const CLAIMS = [DATABASE_CLAIM, MEDIA_CLAIM]
const PASSWORD = 'made-by-hand-4711'
const RESTORE = 'drover restore home -n accounts --yes --wait'

describe.skipIf(skipOrFail() || skipWithoutApplications('namespace-restore', ['metrics-server']))(
  'a deleted namespace',
  () => {
    let site: ApplicationSite
    beforeAll(async () => {
      site = await openApplicationSite('namespace', ['one', 'two'], { spec: SPEC })
      await site.type(`kubectl create secret generic mail -n accounts --from-literal password=${PASSWORD}`)
    }, 1_800_000)
    afterAll(() => site.tour.close())

    /** `notes` may lose nothing, and `accounts` only what was written after its backups. */
    const loseAndRestore = async (accident: () => Promise<unknown>): Promise<string> => {
      let screen = ''
      const problems = await site.judge(async () => {
        await site.type(`drover volume backup home ${CLAIMS.join(' ')}`)
        const volumes = await site.tour.type('drover get volumes home -o json')
        await createSnapshot(site)
        await accident()
        screen = await site.type(RESTORE)
        return lossesSinceBackups(volumes, CLAIMS)
      })
      expect(problems).toEqual([])
      const secret = await site.tour.type('kubectl get secret mail -n accounts -o jsonpath={.data.password}')
      expect(atob(secret)).toBe(PASSWORD)
      return screen.replaceAll(/\s+/g, ' ')
    }

    test('comes back from SQLite, past a newer snapshot without it and a rotation of the encryption keys', async () => {
      const screen = await loseAndRestore(async () => {
        await site.type('kubectl delete namespace accounts')
        await site.type('drover rotate encryption-keys home --yes --wait')
        await createSnapshot(site)
      })
      expect(screen.match(/Reading snapshot/g)?.length).toBeGreaterThan(1)
    }, 1_800_000)

    test('comes back from etcd and a dump, although it was installed again and has a newer snapshot', async () => {
      await changeSpec(site, `datastore: etcd\n${dumpLineFor(DATABASE_CLAIM)}`)
      const screen = await loseAndRestore(async () => {
        await site.type('kubectl delete namespace accounts')
        await site.type('helm install accounts ~/accounts-chart -n accounts --create-namespace --wait')
        await site.type(`drover volume backup home ${MEDIA_CLAIM}`)
        await createSnapshot(site)
      })
      expect(screen).toContain('creates Secret mail')
    }, 1_800_000)

    test('comes back while it is still Terminating, and its dump is loaded before its pods start', async () => {
      const screen = await loseAndRestore(() => site.type('kubectl delete namespace accounts --wait=false'))
      expect(screen).toContain('Waiting for Kubernetes to finish deleting accounts')
    }, 1_800_000)

    test('comes back with 200 MB of ConfigMaps, for which no step needs 300 MB', async () => {
      const one = site.tour.lab.host('one')
      const digest =
        'for n in 1 200 400; do k3s kubectl -n large get configmap map-$n -o jsonpath={.data.text}; done | sha256sum'
      await one.must(
        `k3s kubectl create namespace large
      head -c 375000 /dev/urandom | base64 -w0 >/tmp/text
      for n in $(seq 400); do
        printf '{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"map-%s"},"data":{"text":"–%s%s"}}' $n $n "$(cat /tmp/text)" >/tmp/map
        curl -fsS -o /dev/null --cacert $TLS/server-ca.crt --cert $TLS/client-admin.crt --key $TLS/client-admin.key \\
          -H content-type:application/json --data-binary @/tmp/map https://127.0.0.1:6443/api/v1/namespaces/large/configmaps
      done`.replaceAll('$TLS', '/var/lib/rancher/k3s/server/tls'),
        { timeoutMs: 900_000 },
      )
      const before = await one.must(digest)
      await createSnapshot(site)
      await site.type('kubectl delete namespace large')
      await one.must(`cat >/tmp/peaks.sh <<'END'
while sleep 0.5; do for pid in $(grep -l children.cjs /proc/[0-9]*/cmdline | cut -d/ -f3); do grep VmHWM /proc/$pid/status; done; done >/tmp/peaks
END
systemd-run --unit peaks sh /tmp/peaks.sh`)
      expect(await site.type('drover restore home -n large --yes --wait')).toContain('ConfigMap (400)')
      const peakKb = Number(
        await one.must("systemctl stop peaks; tr -dc '0-9\\n' </tmp/peaks | sort -n | tail -1"),
      )
      process.stdout.write(`the largest step took ${String(peakKb)} kB\n`)
      expect(await one.must(digest)).toBe(before)
      expect(peakKb).toBeGreaterThan(0)
      expect(peakKb).toBeLessThan(300_000)
    }, 1_800_000)

    test("leaves the Secret's value in no file or log of Drover's, and is in the audit log", async () => {
      const search = `grep -a -e ${PASSWORD} -e ${btoa(PASSWORD).replaceAll('=', '')}`
      const found = await site.tour.lab
        .host('one')
        .must(`${search} -rl /var/lib/drover* || true; journalctl | ${search} || true`)
      expect(found).toBe('')
      expect(await site.tour.type('drover audit export')).toContain('"home/accounts"')
    })
  },
)
