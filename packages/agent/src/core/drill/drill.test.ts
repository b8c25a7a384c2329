import { STEPS } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import { describeDrillStage, findDrillFailure, requireRecordedObjects } from './drill-outcome.ts'
import { drillUnitProperties, renderDrillConfig, renderDrillScript } from './drill-unit.ts'

const { snapshot } = STEPS['backup.drill'].example

describe("a drill's k3s", () => {
  it('inherits the networks and the encryption of the live server, and nothing that leads to the cluster', () => {
    const config = renderDrillConfig([
      ['server', 'https://10.0.0.12:6443'],
      ['datastore-endpoint', 'https://10.0.0.13:2379'],
      ['secrets-encryption', 'true'],
      ['cluster-cidr', 'fd00:42::/56'],
      ['cluster-cidr', '10.42.0.0/16'],
    ])
    expect(config).toContain('cluster-cidr: "fd00:42::/56,10.42.0.0/16"\nsecrets-encryption: "true"\n')
    expect(config).toContain('node-ip: "2001:db8::1,192.0.2.1"\n')
    expect(config).not.toContain('10.0.0.1')
  })

  it("counts etcd's objects at the snapshot's revision, and gets more memory for a larger snapshot", () => {
    const etcd = {
      member: '1',
      revision: { before: 310, after: 312 },
      leader: { before: null, after: null },
      members: [],
    }
    expect(renderDrillScript({ datastore: 'etcd', etcd }, [])).toContain('count 310 >')
    expect(renderDrillScript(snapshot, [])).not.toContain('cluster-reset')
    expect(drillUnitProperties({ bytes: 192 * 2 ** 20 })).toContain(`MemoryMax=${String(2 ** 30)}`)
  })
})

describe("a drill's outcome", () => {
  it.each([
    [
      'start',
      'exit-code',
      'level=fatal msg="bad token"\nbye',
      'drill.failed',
      "k3s didn't start on the snapshot: bad token",
    ],
    [
      'start',
      'timeout',
      'level=error msg="Failed to ping database"\nbye',
      'drill.failed',
      'within 5 min: Failed to ping',
    ],
    ['secret', 'exit-code', 'curl: (22) 500\nbye', 'drill.failed', "didn't return a Secret: curl: (22) 500"],
    ['count', 'exit-code', 'bye', 'drill.failed', 'objects: bye'],
    ['restore', 'signal', '', 'drill.failed', 'no output'],
    ['start', 'oom-kill', '', 'drill.host', 'a limit of 648 MB'],
    ['isolate', 'exit-code', '', 'drill.host', 'namespaces'],
  ])('in stage %s after %s names the cause', (...[stage, stopReason, log, code, message]) => {
    expect(findDrillFailure(snapshot, { stage, stopReason, log })).toMatchObject({
      code,
      message: expect.stringContaining(message) as unknown,
    })
  })

  it('is no failure once the script has reached its end', () => {
    expect(findDrillFailure(snapshot, { stage: 'done', stopReason: 'success', log: '' })).toBeNull()
    expect(['done', 'count'].map(describeDrillStage)).toEqual([null, 'counting objects'])
  })

  it('allows for expired objects only if the recorded revision is gone', () => {
    expect(requireRecordedObjects(snapshot, { exact: 250, now: 100 })).toBe(250)
    expect(requireRecordedObjects(snapshot, { exact: null, now: 240 })).toBe(240)
    expect(() => requireRecordedObjects(snapshot, { exact: 249, now: 300 })).toThrow('249 of the 250')
    expect(() => requireRecordedObjects(snapshot, { exact: null, now: 200 })).toThrow('200 of the 250')
    expect(() => requireRecordedObjects(snapshot, { exact: null, now: null })).toThrow('0 of the 250')
  })
})
