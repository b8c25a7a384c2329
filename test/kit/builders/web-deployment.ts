type WebDeployment = {
  readonly name: string
  readonly replicas?: number
  /** A shell command that must end before the pod is ready. */
  readonly startup?: string
  readonly metadata?: object
  readonly spec?: object
}

/** Builds a Deployment of the lab's busybox that serves HTTP on port 8080, with the host's `/srv` mounted. */
export const webDeployment = ({ name, replicas = 1, startup = 'true', metadata, spec }: WebDeployment) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name, namespace: 'default' },
  spec: {
    replicas,
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name }, ...metadata },
      spec: {
        terminationGracePeriodSeconds: 3,
        volumes: [{ name: 'srv', hostPath: { path: '/srv' } }],
        containers: [
          {
            name: 'web',
            image: 'docker.io/library/busybox:lab',
            imagePullPolicy: 'Never',
            command: ['/bin/busybox', 'sh', '-c', `${startup}; exec /bin/busybox httpd -f -p 8080 -h /`],
            readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 2, timeoutSeconds: 5 },
            volumeMounts: [{ name: 'srv', mountPath: '/srv' }],
          },
        ],
        ...spec,
      },
    },
  },
})
