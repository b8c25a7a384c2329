import { createCollectorTools } from '@drover/test/kit/fake-host/collector-tools.ts'
import { expect, it } from 'vitest'
import { readLonghornPrerequisites } from './software.ts'

it('reports whether iscsid and multipathd are running, and the free space for Longhorn', async () => {
  expect(await readLonghornPrerequisites(await createCollectorTools({}, 'iscsid.service'))).toMatchObject({
    iscsid: true,
    multipathd: false,
    freeMb: 953_674,
  })
  expect(await readLonghornPrerequisites(await createCollectorTools({}, 'multipathd.service'))).toMatchObject(
    {
      iscsid: false,
      multipathd: true,
    },
  )
})
