import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { findRestic } from '../kit/restic.ts'
import { POSTGRES_IMAGE } from './applications/images.ts'
import { skipWithoutApplications } from './applications/requirements.ts'
import { checkStore, startBusyStores, storeObjects, STORES } from './drover/busy-stores.ts'
import { openRecoveryLab, type RecoveryLab, runOn } from './drover/recovery-story.ts'
import { applyObjects, awaitOutput, inPod, listVolumes } from './drover/volume-lab.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'

const UNUSED = ['coredns', 'klipper-helm', 'klipper-lb', 'metrics-server', 'traefik']

/** Notes each pod that is frozen. It has only builtins, because a pause is short. */
const WATCH_FREEZERS = `mkfifo /root/never; exec 3<>/root/never
while :; do
  for file in /sys/fs/cgroup/freezer/kubepods*/*/*pod*/freezer.state /sys/fs/cgroup/kubepods*/*/*pod*/cgroup.freeze; do
    [ -f "$file" ] && read -r state <"$file" && case $state in FROZEN | 1) echo "\${file//_/-}" >>/root/frozen ;; esac
  done
  read -r -t 0.004 -u 3
done`

describe.skipIf(skipOrFail() || skipWithoutApplications('volume-sets', UNUSED))(
  'applications under load, with the default backups',
  { timeout: 1_200_000 },
  () => {
    let site: RecoveryLab
    let one: Host
    let two: Host
    const checkAll = () => Promise.all(STORES.map((store) => checkStore(one, store)))

    beforeAll(async () => {
      site = await openRecoveryLab('volume-sets', ['one', 'two', 'three'])
      one = site.lab.host('one')
      two = site.lab.host('two')
      await two.writeFile('/root/watch', WATCH_FREEZERS)
      await startBusyStores(site, findRestic() ?? '')
      await two.must('systemd-run bash /root/watch')
    }, 1_200_000)
    afterAll(() => site.close())

    test('each is paused as one, and the pod that mounts the root is not', async () => {
      await runOn(one, 'drover volume backup home')
      const volumes = Object.values(await listVolumes(one))
      expect(
        volumes.map(({ state, backups }) => [state, backups[0].mode, backups[0].together?.length]),
      ).toEqual([
        ['saved', 'pause', 2],
        ['saved', 'pause', 2],
        ['saved', 'pause', undefined],
        ['saved', 'pause', undefined],
      ])
      const columns = 'custom-columns=A:.metadata.labels.app,B:.metadata.uid'
      const pods = await one.must(`k3s kubectl -n stores get pods --no-headers -o ${columns}`)
      const frozen = await two.must('sort -u /root/frozen')
      const names = [...pods.matchAll(/^(\S+) +(\S+)$/gm)].filter(([, , uid]) => frozen.includes(uid))
      expect(names.map(([, name]) => name)).toEqual(STORES)
    })

    test('a database outside its claim alerts', async () => {
      const env = [{ name: 'POSTGRES_HOST_AUTH_METHOD', value: 'trust' }]
      await applyObjects(one, storeObjects('misplaced', { image: POSTGRES_IMAGE, env }, ['data']))
      await inPod(one, 'stores/deploy/misplaced', 'pg_isready -h 127.0.0.1')
      expect((await one.sh('drover volume backup home stores/misplaced-data')).code).toBe(1)
      await awaitOutput(
        one,
        'drover status home',
        /misplaced-data .* in \/var\/lib\/postgresql\/data, which is on no/,
      )
      await runOn(one, 'k3s kubectl -n stores delete deploy/misplaced pvc/misplaced-data')
    })

    test("after their host's power is cut, each has what it had acknowledged before its backup", async () => {
      const before = await checkAll()
      await runOn(one, 'drover volume backup home')
      await two.powerCut()
      await awaitOutput(one, 'drover get hosts', /two .*(?:offline|unreachable)/i)
      await runOn(one, 'drover replace host two --with three --yes --wait')
      const after = await checkAll()
      expect(after.map(({ isBalanced, atStart }, at) => [isBalanced, atStart >= before[at].count])).toEqual(
        STORES.map(() => [true, true]),
      )
      expect(Math.min(...before.map(({ count }) => count))).toBeGreaterThan(500)
    })
  },
)
