import { expect, it } from 'vitest'
import { formatDbInfo, type ListedMember, parseDbInfo } from './members.ts'

const voter: ListedMember = {
  id: '11757004636526054976',
  name: 'p1-56d8ffb8',
  peerUrls: ['https://192.168.20.21:2380'],
  clientUrls: ['https://192.168.20.21:2379'],
  isLearner: false,
}
const learner: ListedMember = {
  id: '8245645759233721186',
  name: '',
  peerUrls: ['https://192.168.20.23:2380'],
  clientUrls: [],
  isLearner: true,
}

it('the /db/info response has member IDs as bare numbers and omits empty or false fields', () => {
  expect(formatDbInfo([voter, learner])).toBe(
    '{"members":[{"ID":11757004636526054976,"name":"p1-56d8ffb8","peerURLs":["https://192.168.20.21:2380"],"clientURLs":["https://192.168.20.21:2379"]},' +
      '{"ID":8245645759233721186,"peerURLs":["https://192.168.20.23:2380"],"isLearner":true}]}\n',
  )
})

it('parseDbInfo reads 64-bit etcd member IDs without losing precision', () => {
  expect(parseDbInfo(formatDbInfo([voter, learner]))).toEqual([voter, learner])
})
