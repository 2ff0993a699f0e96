# SPDX-License-Identifier: Apache-2.0
# Each stage replaces the image of that name in Kubernetes' test suite. The script "programs" prepares the context.
ARG DEBIAN

FROM $DEBIAN AS glibc-dns-testing
# Debian's shells drop variables with a hyphen in their name, which the suite sets.
RUN ln -sf bash /bin/sh && sed -i 's/^worker_processes .*/worker_processes 1;/' /etc/nginx/nginx.conf
CMD ["sh"]

FROM glibc-dns-testing AS nginx
RUN ln -sf /usr/share/nginx/html/index.html /var/www/html/index.html && rm /var/www/html/index.nginx-debian.html
CMD ["nginx", "-g", "daemon off;"]

FROM scratch AS busybox
COPY --from=glibc-dns-testing /bin/busybox /bin/
COPY --from=glibc-dns-testing /bin/bash-static /bin/sh
COPY --from=glibc-dns-testing /etc/passwd /etc/group /etc/
RUN busybox --install -s /bin && mkdir -p /root /home /var /usr && ln -s ../bin /usr/bin && mkdir -m 1777 /tmp
CMD ["sh"]

FROM glibc-dns-testing AS agnhost
COPY agnhost localhost.crt localhost.key /
RUN ln -s agnhost /agnhost-2 && mkdir /uploads && groupadd --gid 50000 group-defined-in-image && useradd --uid 1000 --groups 50000 user-defined-in-image
ENTRYPOINT ["/agnhost"]
CMD ["pause"]

FROM agnhost AS nautilus
COPY nautilus /
CMD ["test-webserver"]

FROM agnhost AS kitten
COPY kitten /
CMD ["test-webserver"]

FROM busybox AS nonewprivs
COPY nonewprivs /
RUN chmod 4755 /nonewprivs
CMD ["/nonewprivs"]

FROM busybox AS sample-apiserver
COPY sample-apiserver /
ENTRYPOINT ["/sample-apiserver"]
