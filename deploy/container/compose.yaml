# The Drover coordinator. Load its image, and put the address at which hosts reach this machine into .env:
#
#   docker load -i drover-coordinator-*-linux-amd64.oci.tar
#   echo DROVER_ADVERTISE=https://10.0.0.11:8443 >.env
#   docker compose up -d
#   docker compose exec -T coordinator drover-coordinator recover | drover login
#   drover backup key create
services:
  coordinator:
    image: localhost/drover-coordinator:VERSION
    container_name: drover-coordinator
    restart: unless-stopped
    ports:
      - "8443:8443"
    environment:
      DROVER_ADVERTISE: ${DROVER_ADVERTISE}
    volumes:
      - data:/var/lib/drover-coordinator
    read_only: true
    tmpfs:
      - /tmp
    cap_drop:
      - ALL
    security_opt:
      - no-new-privileges
    stop_grace_period: 30s
    healthcheck:
      test: [CMD, drover-coordinator, health]
      interval: 30s
      timeout: 15s
      start_period: 60s

volumes:
  data:
    name: drover-data
