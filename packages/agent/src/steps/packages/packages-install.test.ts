import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { orderForCase } from '@drover/test/contracts/step/step-case.ts'
import { expect, it } from 'vitest'
import { INITIATOR_FILE } from '../../host/read/iscsi.ts'

const fresh = createPreparedHostFactory()
const FRESH_NAME = /^InitiatorName=iqn\.2016-04\.com\.open-iscsi:[0-9a-f]{12}$/m

it.each([
  { title: 'a missing name is written', before: '', sessions: [], after: FRESH_NAME },
  { title: 'a cloned name is replaced', before: 'InitiatorName=iqn.clone', sessions: [], after: FRESH_NAME },
  { title: 'a name of its own stays', before: 'InitiatorName=iqn.own', sessions: [], after: /iqn\.own/ },
  {
    title: 'a cloned name that is in use stays',
    before: 'InitiatorName=iqn.clone',
    sessions: ['session1'],
    after: /iqn\.clone/,
  },
])('the iSCSI initiator: $title', async ({ before, sessions, after }) => {
  const root = await fresh('packages.install')
  for (const folder of ['/etc/iscsi', ...sessions.map((name) => `/sys/class/iscsi_session/${name}`)])
    mkdirSync(`${root}${folder}`, { recursive: true })
  writeFileSync(`${root}${INITIATOR_FILE}`, `${before}\n`)
  const order = {
    ...orderForCase('packages.install'),
    params: { addon: 'longhorn', clonedInitiator: 'iqn.clone' },
  }
  expect(await executeStepOnFakeHost({ root, order: order as never })).toMatchObject({ type: 'DONE' })
  expect(readFileSync(`${root}${INITIATOR_FILE}`, 'utf8')).toMatch(after)
})
