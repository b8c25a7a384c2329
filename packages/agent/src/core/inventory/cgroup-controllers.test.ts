import { expect, it } from 'vitest'
import { parseCgroupV1Controllers, parseCgroupV2Controllers } from './kernel.ts'

it('parses the cgroup v2 controllers of Debian 12 and Raspberry Pi OS', () => {
  expect(parseCgroupV2Controllers('cpuset cpu io memory hugetlb pids rdma misc\n')).toContain('memory')
  expect(parseCgroupV2Controllers('cpuset cpu io pids\n')).toEqual(['cpuset', 'cpu', 'io', 'pids'])
})

it('omits disabled cgroup v1 controllers', () => {
  const text = [
    '#subsys_name\thierarchy\tnum_cgroups\tenabled',
    'cpuset\t9\t1\t1',
    'cpu\t2\t44\t1',
    'memory\t0\t74\t0',
    '',
  ].join('\n')
  expect(parseCgroupV1Controllers(text)).toEqual(['cpuset', 'cpu'])
})
