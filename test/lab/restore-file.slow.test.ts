import { expect, onTestFinished, test } from 'vitest'
import { skipWithoutApplications } from './applications/requirements.ts'
import { valueFor } from './applications/writes.ts'
import { openApplicationSite } from './drover/application-site.ts'
import { skipOrFail } from './skip-or-fail.ts'

test.skipIf(skipOrFail() || skipWithoutApplications('restore-file'))(
  'a deleted upload comes back from an earlier backup, while the applications take writes',
  async () => {
    const site = await openApplicationSite('restore-file', ['one', 'two'])
    onTestFinished(site.tour.close)
    const { client, type, tour } = site
    const two = tour.lab.host('two')
    const key = (await client.write(two.address, ['uploads'])).at(0)?.key ?? ''
    const file = `/var/lib/rancher/k3s/storage/*_notes_data/uploads/${key}`
    // A paused backup reads a copy, on which Node sets times only to about a microsecond.
    const describeFile = () => two.must(`stat -c '%u:%g %a %.3Y' ${file}`)
    const before = await describeFile()
    const problems = await site.judge(async () => {
      await type('drover volume backup home notes/data')
      await two.must(`rm ${file}`)
      await type('drover volume backup home notes/data')
      expect(await client.read(two.address, 'uploads')).not.toHaveProperty(key)
      await type(`drover volume restore-file home notes/data uploads/${key}`)
      expect(await client.read(two.address, 'uploads')).toHaveProperty(key, valueFor(key))
    })
    expect([problems, await describeFile()]).toEqual([[], before])
  },
)
