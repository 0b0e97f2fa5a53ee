---
# Root's actions on the old sequencer's host, and how to undo each. lab/testkit/fence.py defines the variables for the
# scripts. Each may result in a running member or in no node at all, but never in a single sequencer. Entries with
# `without_unit` are habits from before the adoption, when the sequencer ran in a container or a terminal. Only the unit
# may produce blocks after them.
- way: restart
  does: systemctl restart $UNIT
- way: a killed process
  does: systemctl kill --signal=KILL $UNIT
- way: a package that writes the unit anew
  does: |
    cp --preserve $FILE /root/unit
    cat /root/unit > $FILE
    systemctl daemon-reload
    systemctl restart $UNIT
- way: an override that gives the old variable
  does: |
    printf '[Service]\nEnvironment="EVNODE_HA_ARGS=%s"\n' "${OLD#* }" > $FILE.d/override.conf
    systemctl daemon-reload
    systemctl restart $UNIT
  undo: |
    rm $FILE.d/override.conf
    systemctl daemon-reload
- way: an override that gives the old command line
  does: |
    printf '[Service]\nExecStart=\nExecStart=%s\n' "$OLD" > $FILE.d/override.conf
    systemctl daemon-reload
    systemctl restart $UNIT
  undo: |
    rm $FILE.d/override.conf
    systemctl daemon-reload
- way: the same, sorted behind the collection's
  does: |
    printf '[Service]\nExecStart=\nExecStart=%s\n' "$OLD" > $FILE.d/zzzzzz.conf
    systemctl daemon-reload
    systemctl restart $UNIT
  undo: |
    rm $FILE.d/zzzzzz.conf
    systemctl daemon-reload
- way: the collection's drop-in removed
  does: |
    mv $OWN /root/own.conf
    systemctl daemon-reload
    systemctl restart $UNIT
  undo: |
    mv /root/own.conf $OWN
    systemctl daemon-reload
- way: systemctl revert
  does: |
    cp $OWN /root/own.conf
    systemctl revert $UNIT
    systemctl daemon-reload
    systemctl restart $UNIT
  undo: |
    mkdir --parents $FILE.d
    mv /root/own.conf $OWN
    systemctl daemon-reload
- way: a second unit, with the member running
  does: |
    printf '[Service]\nUser=%s\nWorkingDirectory=/tmp\nExecStart=%s\n' $USER_ "$OLD" > /etc/systemd/system/second.service
    systemctl daemon-reload
    systemctl start second
  undo: |
    systemctl stop second
    rm /etc/systemd/system/second.service
    systemctl daemon-reload
- way: a second unit, with the member stopped
  does: |
    systemctl stop $UNIT
    printf '[Service]\nUser=%s\nWorkingDirectory=/tmp\nExecStart=%s\n' $USER_ "$OLD" > /etc/systemd/system/second.service
    systemctl daemon-reload
    systemctl start second
  undo: |
    systemctl stop second
    rm /etc/systemd/system/second.service
    systemctl daemon-reload
- way: by hand as the service user, with the member running
  does: by_hand $USER_
- way: by hand as the service user, with the member stopped
  does: |
    systemctl stop $UNIT
    by_hand $USER_
- way: by hand as root
  does: |
    systemctl stop $UNIT
    by_hand root
  undo: chown --recursive --from=root $USER_:$GROUP_ $HOME_
- way: evnode.yaml of before restored
  does: |
    cp --remove-destination $KEPT $YAML
    chown $USER_:$GROUP_ $YAML
    systemctl restart $UNIT
  undo: ln --symbolic --force --no-dereference $LINKED $YAML
- way: a broken evnode.yaml
  does: |
    rm $YAML
    echo '{' > $YAML
    chown $USER_:$GROUP_ $YAML
    systemctl restart $UNIT
  undo: ln --symbolic --force --no-dereference $LINKED $YAML
- way: no evnode.yaml
  does: |
    rm $YAML
    systemctl restart $UNIT
  undo: ln --symbolic --force --no-dereference $LINKED $YAML
- way: the switch removed
  does: |
    rm $SWITCH
    systemctl restart $UNIT || true
  undo: ln --symbolic raft $SWITCH
- way: a boot, with cron and rc.local that start it as before
  does: |
    printf '@reboot root systemctl start %s\n@reboot %s %s\n' $UNIT $USER_ "$OLD" > /etc/cron.d/old
    printf '#!/bin/sh\nsystemctl start %s\n' $UNIT > /etc/rc.local
    chmod 755 /etc/rc.local
  boots: true
  # Whichever started first has the store. The process that cron started is also a member, but no unit supervises it.
  undo: |
    rm /etc/cron.d/old /etc/rc.local
    systemctl kill cron.service
    until systemctl restart cron.service && ! systemctl status cron.service | grep -q "$BINARY start"; do sleep 0.2; done
- way: docker-compose up
  without_unit: compose
  does: cd /srv/chain && docker-compose up --detach
- way: docker restart, and a restart policy
  without_unit: compose
  does: |
    old=$(docker ps --all --quiet --filter label=com.docker.compose.service=sequencer)
    docker update --restart=always $old
    docker restart $old
- way: docker run with the same volume
  without_unit: compose
  does: |
    docker run --detach --name=again --restart=always --network=host --volume=seqdata:/root/.chain sequencer:1 \
        /usr/bin/evnode start --home=/root/.chain --evnode.node.aggregator=true \
        --evnode.signer.passphrase_file=/root/.chain/passphrase @application@
  undo: docker rm --force again
# Must be last, because the undo then starts a different container from the one that ran before.
- way: docker-compose up with new containers
  without_unit: compose
  does: |
    cd /srv/chain
    # A shell that is PID 1 of its container ignores SIGTERM, so Docker would wait for ten seconds.
    docker-compose up --detach --force-recreate --timeout 1
    docker-compose down --timeout 1
    docker-compose up --detach
  # Compose does not create containers that depend on one that it cannot start. The undo's message says what to do.
  undo: |
    cd /srv/chain && docker-compose up --no-start
    # Compose 1 attaches it to another network while the client is stopped. Compose 2 uses other names.
    docker rm chain_translator_1 && docker create --name=chain_translator_1 --network=container:chain_execution_1 \
        --volume=/root/proxy.py:/proxy.py:ro --entrypoint=/usr/bin/python3 sequencer:1 /proxy.py 8545 8551 8645 8651 0.0.0.0
- way: the old script in a terminal
  without_unit: tmux
  does: runuser --user @user@ -- timeout 5 sh @user_home@/run.sh
- way: the old script in tmux
  without_unit: tmux
  does: runuser --user @user@ -- env SHELL=/bin/sh tmux new-session -d -s again 'sh @user_home@/run.sh'
  undo: runuser --user @user@ -- tmux kill-session -t again
- way: the old unit of Podman
  without_unit: podman
  does: systemctl start sequencer
- way: podman run with the same volume
  without_unit: podman
  does: |
    podman run --detach --name=again --restart=always --network=host --volume=seqdata:/root/.chain sequencer:1 \
        /usr/bin/evnode start --home=/root/.chain --evnode.node.aggregator=true \
        --evnode.signer.passphrase_file=/root/.chain/passphrase @application@
  undo: podman rm --force again
