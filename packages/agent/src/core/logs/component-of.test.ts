import { describe, expect, it } from 'vitest'
import { logComponentsOf } from './component-filter.ts'
import type { JournalWriter } from './log-entries.ts'

const ANY = 'apiserver scheduler controller-manager kubelet'

/** Truncated journal lines captured from k3s v1.36.2. */
const SERVER: readonly (readonly [component: string, text: string])[] = [
  ['k3s', 'time="2026-11-21T09:38:21Z" level=info msg="Acquiring lock file /var/lib/rancher/k3s/data/.lock"'],
  [
    'etcd',
    '{"level":"info","ts":"2026-11-21T09:38:39.941615Z","caller":"embed/etcd.go:133","msg":"configuring socket options"}',
  ],
  [
    'apiserver',
    'W1121 09:38:25.379063     104 genericapiserver.go:798] Skipping API apiextensions.k8s.io/v1beta1',
  ],
  [
    'apiserver',
    'I1121 09:38:28.099157     104 alloc.go:329] "allocated clusterIPs" service="default/kubernetes"',
  ],
  ['apiserver', 'E1121 09:40:18.448673     104 wrap.go:53] "Timeout or abort while handling" method="GET"'],
  [
    'kubelet',
    'E1121 09:38:29.528093     104 kubelet_node_status.go:396] "Error getting the current node from lister"',
  ],
  [
    'kubelet',
    'I1121 09:39:15.894598     104 kuberuntime_manager.go:2146] "Updating runtime config through cri"',
  ],
  ['controller-manager', 'I1121 09:38:32.524727     104 controllermanager.go:163] Version: v1.36.2+k3s1'],
  ['k3s', 'I1121 09:38:35.191994     104 vxlan.go:128] VXLAN config: VNI=1 Port=0 GBP=false'],
  ['k3s', 'I1121 09:38:30.647967     104 server_linux.go:137] "Using iptables Proxier"'],
  [
    'k3s',
    'I1121 09:38:25.364173     104 shared_informer.go:381] "Waiting for caches to sync" controller="node_authorizer"',
  ],
  ['k3s', 'I1121 09:38:25.982016     104 secure_serving.go:214] Serving securely on 127.0.0.1:6444'],
  [
    ANY,
    'E1220 13:06:16.469369     676 controller.go:251] "Failed to update lease" err="etcdserver: request timed out"',
  ],
]

/** Synthetic lines in the same format. */
const OTHERS: readonly (readonly [component: string, text: string])[] = [
  ['scheduler', 'E1121 09:38:29.528093     104 schedule_one.go:1110] "Error scheduling pod; retrying"'],
  ['k3s', 'panic: runtime error: invalid memory address or nil pointer dereference'],
  ['k3s', '2026/11/21 09:38:25 http: TLS handshake error from 10.0.0.9:4711: EOF'],
  ['none', 'main.main()'],
  ['none', ''],
]

const named = (writer: JournalWriter, text: string): string =>
  logComponentsOf({ at: 0, writer, text })?.join(' ') ?? 'none'

describe('logComponentsOf', () => {
  it.each([...SERVER, ...OTHERS])(
    'logComponentsOf names the component(s) "%s" for the k3s server log line: %s',
    (component, text) => {
      expect(named('server', text)).toBe(component)
    },
  )

  it('attributes unknown klog lines on an agent node to the kubelet', () => {
    const text = 'I1121 09:40:00.944340     103 shared_informer.go:402] "Waiting for caches to sync"'
    expect(named('agent', text)).toBe('kubelet')
  })

  it("attributes systemd's messages about the unit to k3s", () => {
    expect(named('systemd', 'k3s.service: Main process exited, code=exited, status=1/FAILURE')).toBe('k3s')
  })
})
