import { expect, onTestFinished, test } from 'vitest'
import { skipWithoutApplications } from './applications/requirements.ts'
import { restoreDeletedIngresses, restoreDeletedNamespace } from './drover/application-operations.ts'
import { openApplicationSite } from './drover/application-site.ts'
import { skipOrFail } from './skip-or-fail.ts'

test.skipIf(skipOrFail() || skipWithoutApplications('applications-restore-sqlite'))(
  'on SQLite, a restored snapshot brings back deleted Ingresses on the server and the agent, and a deleted namespace',
  async () => {
    const site = await openApplicationSite('applications-sqlite', ['one', 'two'])
    onTestFinished(site.tour.close)
    expect(await site.tour.lab.host('one').must('ls /var/lib/rancher/k3s/server/db')).toMatch(/^state\.db$/m)
    expect(await site.judge(() => restoreDeletedIngresses(site))).toEqual([])
    expect(await site.judge(() => restoreDeletedNamespace(site))).toEqual([])
  },
)
