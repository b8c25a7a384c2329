import { expect, onTestFinished, test } from 'vitest'
import { openQuickStart } from './drover/quick-start.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

test.skipIf(skipOrFail())(
  'folder targets are set up over ssh, and open the sandbox for nothing else',
  async () => {
    const tour = await openQuickStart({ name: 'backup-folder', hosts: [{ name: 'one' }, { name: 'two' }] })
    onTestFinished(tour.close)
    const one = tour.lab.host('one')
    const type = async (line: string): Promise<string> => {
      const output = await tour.type(`{ ${line}; } 2>&1 || echo "exit code $?"`)
      process.stdout.write(`$ ${line}\n${output}\n`)
      return output
    }
    await one.must(
      'mkdir /mnt/nas /srv/photos && mount -t tmpfs -o mode=755 nas /mnt/nas && touch /srv/photos/1',
    )
    await tour.type(tour.blocks.install)
    const up = `${tour.blocks.up} --recovery-key-file recovery.key --yes --backup-folder /mnt/nas/drover`
    expect(await type(up)).toMatch(/Backups also go to \/mnt\/nas\/drover(?![^]*exit code)/)

    // A target of an earlier installation, whose user had another ID.
    await one.must(
      `mkdir -p '/srv/old disk/volumes' && cd '/srv/old disk' && touch .drover-target mine && chown -R 77 .`,
    )
    expect(await type(`drover backup target add old '/srv/old disk'`)).toContain(
      'Added the folder target old',
    )
    expect(await one.must(`cd '/srv/old disk' && stat -c %U . volumes && stat -c %u mine`)).toBe(
      'drover\ndrover\n77\n',
    )
    for (const [folder, reason] of [
      ['/srv/photos', 'has other files'],
      ['/home/backups', 'sandbox hides'],
      ['/etc/backups', 'belongs to the system'],
    ])
      expect(await type(`drover backup target add other ${folder}`)).toContain(reason)

    const isStored = async () =>
      (await tour.type('drover backup target list')).match(/up to date/g)?.[1] ?? null
    await until('both targets are up to date', isStored)
    expect(await one.must(`find /mnt/nas/drover -name '*.manifest'`)).toContain('/clusters/')
    expect(await one.must('systemctl show -p ReadWritePaths --value drover-coordinator')).toMatch(
      /^-\/mnt\/nas\/drover "?-\/srv\/old disk"?\n$/,
    )
    expect(await type(up)).not.toMatch(/restarted|exit code/)
  },
)
