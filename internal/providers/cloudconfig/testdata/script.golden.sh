#!/bin/sh
# Written by slipway: the node's bootstrap.
umask 022
date +%s > /var/lib/slipway/bootstrap/started
(umask 077; : > /var/lib/slipway/bootstrap/running.next)
exec 8< /var/lib/slipway/bootstrap/running.next
flock 8 && mv /var/lib/slipway/bootstrap/running.next /var/lib/slipway/bootstrap/running
slipway_record() {
  rm -f /run/slipway/bootstrap.sh
  date +%s > /var/lib/slipway/bootstrap/finished
  echo "$1" > /var/lib/slipway/bootstrap/exit.next
  mv /var/lib/slipway/bootstrap/exit.next /var/lib/slipway/bootstrap/exit
}
slipway_finish() {
  slipway_record "$1"
  exit "$1"
}
slipway_stop() {
  trap '' TERM
  systemctl kill --signal=TERM slipway-bootstrap.service
  sleep 1
  echo "slipway: the bootstrap was stopped"
  touch /var/lib/slipway/bootstrap/stopped
  slipway_record 143
  systemctl kill --signal=KILL slipway-bootstrap.service
  exit 143
}
trap slipway_stop TERM
slipway_begin() {
  printf '%s\n' "$1/6 $2" > /var/lib/slipway/bootstrap/step.next
  command -p mv /var/lib/slipway/bootstrap/step.next /var/lib/slipway/bootstrap/step
  printf '%s\n' "slipway: step $1 of 6: $2"
}
slipway_text=
slipway_read() {
  [ -n "$slipway_text" ] || slipway_begin "$1" "$2"
  slipway_text="$slipway_text$3
"
}
slipway_complete() {
  slipway_parses '' && ! slipway_parses fi
}
slipway_parses() {
  printf '%s\n' "$slipway_text$1" | /bin/sh -n 2>/dev/null
}
slipway_check() {
  [ "$1" -eq 0 ] || exit "$1"
}
slipway_wait() {
  wait $!
  slipway_code=$?
  if [ "$slipway_code" -ne 0 ]; then
    echo "slipway: the step failed with exit code $slipway_code"
    slipway_finish "$slipway_code"
  fi
  if ! [ -e /var/lib/slipway/bootstrap/last ]; then
    echo "slipway: the step ended the shell of the commands after it, which were not carried out"
    slipway_finish 1
  fi
  rm /var/lib/slipway/bootstrap/last
}

(
: > /var/lib/slipway/bootstrap/last
slipway_begin 1 'skipped disk_setup: a container has no disks of its own'
set -e
printf '%s\n' 'disk_setup: a container has no disks of its own' >> /var/lib/slipway/bootstrap/skipped
) </dev/null 8<&- &
slipway_wait

(
: > /var/lib/slipway/bootstrap/last
slipway_begin 2 'write /run/kubeadm/kubeadm.yaml'
set -e
file='/run/kubeadm/kubeadm.yaml'
if [ -L "$file" ]; then file="$(readlink -f "$file")"; fi
if [ -d "$file" ]; then echo "slipway: $file is a directory" >&2; exit 1; fi
mkdir -p "$(dirname "$file")"
next="$file.slipway-next"
(umask 077; : > "$next")
base64 -d > "$next" <<'CONTENT'
MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2
Nzg5MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDEyMzQ1Njc4OQ==
CONTENT
chmod 0640 "$next"; chown 'root:root' "$next"
mv -fT "$next" "$file" 2>/dev/null || { cat "$next" > "$file"; rm -f "$next"; chmod 0640 "$file"; chown 'root:root' "$file"; }
) </dev/null 8<&- &
slipway_wait

(
: > /var/lib/slipway/bootstrap/last
slipway_begin 3 'create user ann'
set -e
if id -u 'ann' >/dev/null 2>&1; then
echo 'slipway: user ann exists; its groups, home, shell and expiration are not changed'
else
getent group 'adm' >/dev/null || groupadd 'adm'
useradd -m -c 'Ann A' -G 'adm' 'ann'
chpasswd -e <<'PASSWORD'
ann:$6$x
PASSWORD
fi
chpasswd -e <<'PASSWORD'
ann:$6$y
PASSWORD
passwd -l 'ann' >/dev/null
mkdir -p /etc/sudoers.d
chmod 0750 /etc/sudoers.d
if ! grep -Eqs '^[#@]includedir[[:space:]]+/etc/sudoers\.d/?[[:space:]]*$' /etc/sudoers; then
(umask 0337; echo '#includedir /etc/sudoers.d' >> /etc/sudoers)
fi
(umask 0337; printf '%s\n' '' '# User rules for ann' >> /etc/sudoers.d/90-cloud-init-users)
printf '%s\n' 'ann ALL=(ALL) ALL' >> /etc/sudoers.d/90-cloud-init-users
home="$(getent passwd 'ann' | cut -d: -f6)"
mkdir -p -m 0700 "$home/.ssh"
grep -qxF -- 'ssh-ed25519 AAA' "$home/.ssh/authorized_keys" 2>/dev/null || printf '%s\n' 'ssh-ed25519 AAA' >> "$home/.ssh/authorized_keys"
chmod 0600 "$home/.ssh/authorized_keys"
chown -R 'ann': "$home/.ssh"
) </dev/null 8<&- &
slipway_wait

(
: > /var/lib/slipway/bootstrap/last
slipway_begin 4 'add kubelet argument --provider-id=docker:////x'
set -e
file=/etc/default/kubelet
argument='--provider-id=docker:////x'
mkdir -p /etc/default
touch "$file"
was="$(sed -n 's/^KUBELET_EXTRA_ARGS=//p' "$file" | tail -n 1 | sed -e 's/^["'\'']//' -e 's/["'\'']$//')"
case " $was " in *" $argument "*) exit 0 ;; esac
# A file may lack its last line break.
if [ -s "$file" ] && [ -n "$(tail -c 1 "$file")" ]; then echo >> "$file"; fi
printf 'KUBELET_EXTRA_ARGS="%s"\n' "${was:+$was }$argument" >> "$file"
) </dev/null 8<&- &
slipway_wait

(
slipway_read 5 'runcmd[0]: cd /it'\''s here' \
  ''\''cd'\'' '\''/it'\''\'\'''\''s here'\'''
if slipway_complete; then
slipway_command="$slipway_text" slipway_text=
eval "$slipway_command"
slipway_check "$?"
fi
: > /var/lib/slipway/bootstrap/last
slipway_empty_disks() {
  for slipway_disk in /var/lib/etcd $(LC_ALL=C sed -n 's,^[^ ]* \([A-Za-z0-9/._-]*\) ext[234] .*,\1,p' /proc/self/mounts); do
    [ "$(ls -A "$slipway_disk/" 2>/dev/null)" != lost+found ] ||
      echo "--ignore-preflight-errors=DirAvailable-$slipway_disk,DirAvailable-$slipway_disk/" | tr / -
  done
}
slipway_read 6 'runcmd[1]: kubeadm init --config /run/kubeadm/kubeadm.yaml && echo '\''success'\'' > /run/cluster-api/bootstrap-succe ...' \
  'kubeadm init $(slipway_empty_disks) --config /run/kubeadm/kubeadm.yaml && echo '\''success'\'' > /run/cluster-api/bootstrap-success.complete'
slipway_command="$slipway_text" slipway_text=
eval "$slipway_command"
slipway_check "$?"
) </dev/null 8<&- &
slipway_wait

echo 'slipway: the bootstrap is done'
slipway_finish 0
