"use strict";(()=>{var Ze,R,wn,Ro,se,vn,kn,Sn,Ft,Ge,Re,Mn,zt,It,Dt,$o,Ye={},Je=[],No=/acit|ex(?:s|g|n|p|$)|rph|grid|ows|mnc|ntw|ine[ch]|zoo|^ord|itera/i,et=Array.isArray;function re(e,t){
for(var n in t)e[n]=t[n];return e}function Ot(e){e&&e.parentNode&&e.parentNode.removeChild(e)}function Lo(e,t,n){var r,o,i,s={};for(i in t)i=="key"?r=t[i]:i=="r\
ef"?o=t[i]:s[i]=t[i];if(arguments.length>2&&(s.children=arguments.length>3?Ze.call(arguments,2):n),typeof e=="function"&&e.defaultProps!=null)for(i in e.defaultProps)
s[i]===void 0&&(s[i]=e.defaultProps[i]);return Ke(e,s,r,o,null)}function Ke(e,t,n,r,o){var i={type:e,props:t,key:n,ref:r,__k:null,__:null,__b:0,__e:null,__c:null,
constructor:void 0,__v:o??++wn,__i:-1,__u:0};return o==null&&R.vnode!=null&&R.vnode(i),i}function F(e){return e.children}function Xe(e,t){this.props=e,this.context=t}function pe(e,t){if(t==null)return e.__?pe(e.__,e.__i+1):null;for(var n;t<e.__k.length;t++)
if((n=e.__k[t])!=null&&n.__e!=null)return n.__e;return typeof e.type=="function"?pe(e):null}function Ao(e){if(e.__P&&e.__d){var t=e.__v,n=t.__e,r=[],o=[],i=re({},
t);i.__v=t.__v+1,R.vnode&&R.vnode(i),Ht(e.__P,i,t,e.__n,e.__P.namespaceURI,32&t.__u?[n]:null,r,n??pe(t),!!(32&t.__u),o),i.__v=t.__v,i.__.__k[i.__i]=i,Rn(r,i,o),
t.__e=t.__=null,i.__e!=n&&Cn(i)}}function Cn(e){if((e=e.__)!=null&&e.__c!=null)return e.__e=e.__c.base=null,e.__k.some(function(t){if(t!=null&&t.__e!=null)return e.
__e=e.__c.base=t.__e}),Cn(e)}function yn(e){(!e.__d&&(e.__d=!0)&&se.push(e)&&!Qe.__r++||vn!=R.debounceRendering)&&((vn=R.debounceRendering)||kn)(Qe)}function Qe(){
try{for(var e,t=1;se.length;)se.length>t&&se.sort(Sn),e=se.shift(),t=se.length,Ao(e)}finally{se.length=Qe.__r=0}}function Tn(e,t,n,r,o,i,s,a,l,c,d){var p,m,f,g,
b,h,v=r&&r.__k||Je,y=t.length;for(l=Fo(n,t,v,l,y),p=0;p<y;p++)(f=n.__k[p])!=null&&(m=f.__i!=-1&&v[f.__i]||Ye,f.__i=p,h=Ht(e,f,m,o,i,s,a,l,c,d),g=f.__e,f.ref&&m.
ref!=f.ref&&(m.ref&&Wt(m.ref,null,f),d.push(f.ref,f.__c||g,f)),b==null&&g!=null&&(b=g),4&f.__u?(l=Pn(f,l,e),m.__e&&(m.__e=null)):typeof f.type=="function"&&h!==
void 0?l=h:g&&(l=g.nextSibling),f.__u&=-7);return n.__e=b,l}function Fo(e,t,n,r,o){var i,s,a,l,c,d=n.length,p=d,m=0;for(e.__k=new Array(o),i=0;i<o;i++)(s=t[i])!=
null&&typeof s!="boolean"&&typeof s!="function"?(typeof s=="string"||typeof s=="number"||typeof s=="bigint"||s.constructor==String?s=e.__k[i]=Ke(null,s,null,null,
null):et(s)?s=e.__k[i]=Ke(F,{children:s},null,null,null):s.constructor===void 0&&s.__b>0?s=e.__k[i]=Ke(s.type,s.props,s.key,s.ref?s.ref:null,s.__v):e.__k[i]=s,l=
i+m,s.__=e,s.__b=e.__b+1,a=null,(c=s.__i=Io(s,n,l,p))!=-1&&(p--,(a=n[c])&&(a.__u|=2)),a==null||a.__v==null?(c==-1&&(o>d?m--:o<d&&m++),typeof s.type!="function"&&
(s.__u|=4)):c!=l&&(c==l-1?m--:c==l+1?m++:(c>l?m--:m++,s.__u|=4))):e.__k[i]=null;if(p)for(i=0;i<d;i++)(a=n[i])!=null&&(2&a.__u)==0&&(a.__e==r&&(r=pe(a)),Nn(a,a));
return r}function Pn(e,t,n){var r,o;if(typeof e.type=="function"){for(r=e.__k,o=0;r&&o<r.length;o++)r[o]&&(r[o].__=e,t=Pn(r[o],t,n));return t}e.__e!=t&&(t&&e.type&&
!t.parentNode&&(t=pe(e)),t=n.insertBefore(e.__e,t||null));do t=t&&t.nextSibling;while(t!=null&&t.nodeType==8);return t}function Io(e,t,n,r){var o,i,s,a=e.key,l=e.type,c=t[n],d=c!=null&&(2&c.__u)==0;if(c===null&&a==null||d&&a==c.key&&l==c.type)return n;if(r>(d?1:0)){for(o=n-1,i=n+
1;o>=0||i<t.length;)if((c=t[s=o>=0?o--:i++])!=null&&(2&c.__u)==0&&a==c.key&&l==c.type)return s}return-1}function xn(e,t,n){t[0]=="-"?e.setProperty(t,n??""):e[t]=
n==null?"":typeof n!="number"||No.test(t)?n:n+"px"}function qe(e,t,n,r,o){var i,s;e:if(t=="style")if(typeof n=="string")e.style.cssText=n;else{if(typeof r=="str\
ing"&&(e.style.cssText=r=""),r)for(t in r)n&&t in n||xn(e.style,t,"");if(n)for(t in n)r&&n[t]==r[t]||xn(e.style,t,n[t])}else if(t[0]=="o"&&t[1]=="n")i=t!=(t=t.replace(
Mn,"$1")),s=t.toLowerCase(),t=s in e||t=="onFocusOut"||t=="onFocusIn"?s.slice(2):t.slice(2),e.l||(e.l={}),e.l[t+i]=n,n?r?n[Re]=r[Re]:(n[Re]=zt,e.addEventListener(
t,i?Dt:It,i)):e.removeEventListener(t,i?Dt:It,i);else{if(o=="http://www.w3.org/2000/svg")t=t.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(t!="width"&&
t!="height"&&t!="href"&&t!="list"&&t!="form"&&t!="tabIndex"&&t!="download"&&t!="rowSpan"&&t!="colSpan"&&t!="role"&&t!="popover"&&t in e)try{e[t]=n??"";break e}catch{}
typeof n=="function"||(n==null||n===!1&&t[4]!="-"?e.removeAttribute(t):e.setAttribute(t,t=="popover"&&n==1?"":n))}}function _n(e){return function(t){if(this.l){
var n=this.l[t.type+e];if(t[Ge]==null)t[Ge]=zt++;else if(t[Ge]<n[Re])return;return n(R.event?R.event(t):t)}}}function Ht(e,t,n,r,o,i,s,a,l,c){var d,p,m,f,g,b,h,
v,y,_,x,w,S,E,A,k,T=t.type;if(t.constructor!==void 0)return null;128&n.__u&&(l=!!(32&n.__u),i=[a=t.__e=n.__e]),(d=R.__b)&&d(t);e:if(typeof T=="function"){p=s.length;
try{if(y=t.props,_=T.prototype&&T.prototype.render,x=(d=T.contextType)&&r[d.__c],w=d?x?x.props.value:d.__:r,n.__c?v=(m=t.__c=n.__c).__=m.__E:(_?t.__c=m=new T(y,
w):(t.__c=m=new Xe(y,w),m.constructor=T,m.render=zo),x&&x.sub(m),m.state||(m.state={}),m.__n=r,f=m.__d=!0,m.__h=[],m._sb=[]),_&&m.__s==null&&(m.__s=m.state),_&&
T.getDerivedStateFromProps!=null&&(m.__s==m.state&&(m.__s=re({},m.__s)),re(m.__s,T.getDerivedStateFromProps(y,m.__s))),g=m.props,b=m.state,m.__v=t,f)_&&T.getDerivedStateFromProps==
null&&m.componentWillMount!=null&&m.componentWillMount(),_&&m.componentDidMount!=null&&m.__h.push(m.componentDidMount);else{if(_&&T.getDerivedStateFromProps==null&&
y!==g&&m.componentWillReceiveProps!=null&&m.componentWillReceiveProps(y,w),t.__v==n.__v||!m.__e&&m.shouldComponentUpdate!=null&&m.shouldComponentUpdate(y,m.__s,
w)===!1){t.__v!=n.__v&&(m.props=y,m.state=m.__s,m.__d=!1),t.__e=n.__e,t.__k=n.__k,t.__k.some(function(K){K&&(K.__=t)}),Je.push.apply(m.__h,m._sb),m._sb=[],m.__h.
length&&s.push(m),a=pe(n);break e}m.componentWillUpdate!=null&&m.componentWillUpdate(y,m.__s,w),_&&m.componentDidUpdate!=null&&m.__h.push(function(){m.componentDidUpdate(
g,b,h)})}if(m.context=w,m.props=y,m.__P=e,m.__e=!1,S=R.__r,E=0,_)m.state=m.__s,m.__d=!1,S&&S(t),d=m.render(m.props,m.state,m.context),Je.push.apply(m.__h,m._sb),
m._sb=[];else do m.__d=!1,S&&S(t),d=m.render(m.props,m.state,m.context),m.state=m.__s;while(m.__d&&++E<25);m.state=m.__s,m.getChildContext!=null&&(r=re(re({},r),
m.getChildContext())),_&&!f&&m.getSnapshotBeforeUpdate!=null&&(h=m.getSnapshotBeforeUpdate(g,b)),A=d!=null&&d.type===F&&d.key==null?$n(d.props.children):d,a=Tn(
e,et(A)?A:[A],t,n,r,o,i,s,a,l,c),m.base=t.__e,t.__u&=-161,m.__h.length&&s.push(m),v&&(m.__E=m.__=null)}catch(K){if(s.length=p,t.__v=null,l||i!=null){if(K.then){
for(t.__u|=l?160:128;a&&a.nodeType==8&&a.nextSibling;)a=a.nextSibling;i!=null&&(i[i.indexOf(a)]=null),t.__e=a}else if(i!=null)for(k=i.length;k--;)Ot(i[k])}else t.
__e=n.__e;t.__k==null&&(t.__k=n.__k||[]),K.then||En(t),R.__e(K,t,n)}}else i==null&&t.__v==n.__v?(t.__k=n.__k,t.__e=n.__e):a=t.__e=Do(n.__e,t,n,r,o,i,s,l,c);return(d=
R.diffed)&&d(t),128&t.__u?void 0:a}function En(e){e&&(e.__c&&(e.__c.__e=!0),e.__k&&e.__k.some(En))}function Rn(e,t,n){for(var r=0;r<n.length;r++)Wt(n[r],n[++r],
n[++r]);R.__c&&R.__c(t,e),e.some(function(o){try{e=o.__h,o.__h=[],e.some(function(i){i.call(o)})}catch(i){R.__e(i,o.__v)}})}function $n(e){return typeof e!="obj\
ect"||e==null||e.__b>0?e:et(e)?e.map($n):e.constructor!==void 0?null:re({},e)}function Do(e,t,n,r,o,i,s,a,l){var c,d,p,m,f,g,b,h=n.props||Ye,v=t.props,y=t.type;
if(y=="svg"?o="http://www.w3.org/2000/svg":y=="math"?o="http://www.w3.org/1998/Math/MathML":o||(o="http://www.w3.org/1999/xhtml"),i!=null){for(c=0;c<i.length;c++)
if((f=i[c])&&"setAttribute"in f==!!y&&(y?f.localName==y:f.nodeType==3)){e=f,i[c]=null;break}}if(e==null){if(y==null)return document.createTextNode(v);e=document.
createElementNS(o,y,v.is&&v),a&&(R.__m&&R.__m(t,i),a=!1),i=null}if(y==null)h===v||a&&e.data==v||(e.data=v);else{if(i=y=="textarea"&&v.defaultValue!=null?null:i&&
Ze.call(e.childNodes),!a&&i!=null)for(h={},c=0;c<e.attributes.length;c++)h[(f=e.attributes[c]).name]=f.value;for(c in h)f=h[c],c=="dangerouslySetInnerHTML"?p=f:
c=="children"||c in v||c=="value"&&"defaultValue"in v||c=="checked"&&"defaultChecked"in v||qe(e,c,null,f,o);for(c in v)f=v[c],c=="children"?m=f:c=="dangerouslyS\
etInnerHTML"?d=f:c=="value"?g=f:c=="checked"?b=f:a&&typeof f!="function"||h[c]===f||qe(e,c,f,h[c],o);if(d)a||p&&(d.__html==p.__html||d.__html==e.innerHTML)||(e.
innerHTML=d.__html),t.__k=[];else if(p&&(e.innerHTML=""),Tn(t.type=="template"?e.content:e,et(m)?m:[m],t,n,r,y=="foreignObject"?"http://www.w3.org/1999/xhtml":o,
i,s,i?i[0]:n.__k&&pe(n,0),a,l),i!=null)for(c=i.length;c--;)Ot(i[c]);a&&y!="textarea"||(c="value",y=="progress"&&g==null?e.removeAttribute("value"):g!=null&&(g!==
e[c]||y=="progress"&&!g||y=="option"&&g!=h[c])&&qe(e,c,g,h[c],o),c="checked",b!=null&&b!=e[c]&&qe(e,c,b,h[c],o))}return e}function Wt(e,t,n){try{if(typeof e=="f\
unction"){var r=typeof e.__u=="function";r&&e.__u(),r&&t==null||(e.__u=e(t))}else e.current=t}catch(o){R.__e(o,n)}}function Nn(e,t,n){var r,o;if(R.unmount&&R.unmount(
e),(r=e.ref)&&(r.current&&r.current!=e.__e||Wt(r,null,t)),(r=e.__c)!=null){if(r.componentWillUnmount)try{r.componentWillUnmount()}catch(i){R.__e(i,t)}r.base=r.__P=
r.__n=null}if(r=e.__k)for(o=0;o<r.length;o++)r[o]&&Nn(r[o],t,n||typeof e.type!="function");n||Ot(e.__e),e.__c=e.__=e.__e=void 0}function zo(e,t,n){return this.constructor(
e,n)}function me(e,t,n){var r,o,i,s;t==document&&(t=document.documentElement),R.__&&R.__(e,t),o=(r=typeof n=="function")?null:n&&n.__k||t.__k,i=[],s=[],Ht(t,e=(!r&&
n||t).__k=Lo(F,null,[e]),o||Ye,Ye,t.namespaceURI,!r&&n?[n]:o?null:t.firstChild?Ze.call(t.childNodes):null,i,!r&&n?n:o?o.__e:t.firstChild,r,s),Rn(i,e,s),e.props.
children=null}Ze=Je.slice,R={__e:function(e,t,n,r){for(var o,i,s;t=t.__;)if((o=t.__c)&&!o.__)try{if((i=o.constructor)&&i.getDerivedStateFromError!=null&&(o.setState(i.getDerivedStateFromError(
e)),s=o.__d),o.componentDidCatch!=null&&(o.componentDidCatch(e,r||{}),s=o.__d),s)return o.__E=o}catch(a){e=a}throw e}},wn=0,Ro=function(e){return e!=null&&e.constructor===
void 0},Xe.prototype.setState=function(e,t){var n;n=this.__s!=null&&this.__s!=this.state?this.__s:this.__s=re({},this.state),typeof e=="function"&&(e=e(re({},n),
this.props)),e&&re(n,e),e!=null&&this.__v&&(t&&this._sb.push(t),yn(this))},Xe.prototype.forceUpdate=function(e){this.__v&&(this.__e=!0,e&&this.__h.push(e),yn(this))},
Xe.prototype.render=F,se=[],kn=typeof Promise=="function"?Promise.prototype.then.bind(Promise.resolve()):setTimeout,Sn=function(e,t){return e.__v.__b-t.__v.__b},
Qe.__r=0,Ft=Math.random().toString(8),Ge="__d"+Ft,Re="__a"+Ft,Mn=/(PointerCapture)$|Capture$/i,zt=0,It=_n(!1),Dt=_n(!0),$o=0;var W=(a=>(a[a.idle=0]="idle",a[a.computing=1]="computing",a[a.waiting=2]="waiting",a[a.down=3]="down",a[a.transfer=4]="transfer",a[a.latency=5]="latency",a[a.timer=
6]="timer",a))(W||{}),V="state ";async function C(e,t){let n=new URLSearchParams(location.search).get("token")??"",r;try{r=await fetch(`/api/1/${e}`,{method:"PO\
ST",headers:{authorization:`Bearer ${n}`},body:JSON.stringify(t)})}catch{throw new Error("Cannot reach the server. Restart caps_runtime viewer.")}if(r.ok)return await r.
json();let o=await r.text(),i=o.trim();try{i=JSON.parse(o).error}catch{}throw new Error(i)}var B=class{constructor(t,n,r){this.endpoint=t;this.onResponse=n;this.
onError=r}#e=!1;#n;request(t){this.#n=t,this.#e||this.#t()}async#t(){for(this.#e=!0;this.#n;){let t=this.#n;this.#n=void 0;try{let n=await C(this.endpoint,t);this.
onResponse(n,t)}catch(n){this.onError(n)}}this.#e=!1}};var Ln=12,Oo=1.5,Ho=60;function An(e){return Math.max(e.pace*Ln,e.opening)}function $e(e){return An(e)/Ln/Oo}function Ne(e){let t=An(e),r=e.state===2&&e.end<2*t?
e.end*1.02:t;return{window:[Math.floor(-e.pace/4),Math.max(Math.ceil(r),1e3)],speed:Math.max($e(e),e.end/Ho)}}function Le({metrics:e,ended:t,nodes:n}){let r=t?.
status==="diverged",o=n[0]?.role==="client"&&!r,i=(...a)=>a.find(l=>e.includes(l))??[],s=[i(...o?["train_loss"]:[],"loss","train_loss","train_backward_loss","st\
eps"),r?i("norm","test_loss"):i("test_acc","val_acc","test_loss","val_loss","norm","waited")].flat();return s.length>0?s:e.slice(0,2)}var tt=class{constructor(t){
this.state=t}#e=new Set;set(t){let n=new Set;for(let r of Object.keys(t))this.state[r]!==t[r]&&n.add(r);if(n.size!==0){this.state={...this.state,...t};for(let r of[
...this.#e])r(n)}}subscribe(t){return this.#e.add(t),()=>this.#e.delete(t)}redraw(t,n){let r=!1,o=()=>{r||(r=!0,requestAnimationFrame(()=>{r=!1,n()}))};return this.
subscribe(i=>{t.some(s=>i.has(s))&&o()}),o(),o}};var Fn={reading:250,growing:1500};function rt(e){let{run:t,following:n}=e.state;e.set({following:!n&&t.state===1,playing:!1})}var nt=class{constructor(t,n){this.
store=t;this.cursor=n;this.#n=t.state.run.state===0,t.subscribe(r=>{r.has("run")&&this.#t()}),this.#t(),t.state.following&&this.#r()}#e=!1;#n;async seekWhenAvailable(t){
let{recording:n}=this.store.state,r=()=>{let{run:o}=this.store.state;return o.first+o.events>t||o.state===2};for(;this.store.state.recording===n&&!r();)await new Promise(
o=>setTimeout(o,100));this.store.state.recording===n&&await this.cursor.go(`goto ${t}`)}#t(){let{state:t}=this.store.state.run;this.#e||t===2||(this.#e=!0,setTimeout(
()=>{this.#i().catch(this.cursor.onError).finally(()=>{this.#e=!1,this.#t()})},t===0?Fn.reading:Fn.growing))}async#i(){let{recording:t,run:n}=this.store.state,r=await C(
"growth",{recording:t}),i=r.state===2||r.edition!==n.edition?await C("run",{recording:t}):null,{state:s}=this.store;if(s.recording!==t||s.run!==n)return;let a=s.
metrics.join()===Le(n).join(),l=Ne(n);if(i)this.store.set({run:i,revision:s.revision+1});else{let f=r.events===n.events&&r.end===n.end;Object.assign(n,r),f||this.
store.set({revision:s.revision+1})}let{speed:c,window:d}=Ne(i??n);s.speed===l.speed&&this.store.set({speed:c});let p=s.window.join();p===l.window.join()&&p!==d.
join()&&this.store.set({window:d});let m=Le(i??n);a&&m.join()!==s.metrics.join()&&this.store.set({metrics:m}),this.#n&&r.state!==0&&(this.#n=!1,s.event===this.cursor.
start&&!s.playing&&r.state===1&&this.store.set({following:!0})),this.store.state.following&&this.#r()}#r(){let{run:t,window:n,following:r}=this.store.state,o=n[1]-
n[0];this.cursor.scrub(t.end),this.store.set({following:r&&t.state!==2}),(t.end>n[1]-o/10||t.end<n[0])&&this.cursor.window([t.end-o*.85,t.end+o*.15])}};var _e,I,jt,In,it=0,Vn=[],D=R,Dn=D.__b,zn=D.__r,On=D.diffed,Hn=D.__c,Wn=D.unmount,jn=D.__;function st(e,t){D.__h&&D.__h(I,e,it||t),it=0;var n=I.__H||(I.__H={__:[],
__h:[]});return e>=n.__.length&&n.__.push({}),n.__[e]}function M(e){return it=1,at(qn,e)}function at(e,t,n){var r=st(_e++,2);if(r.t=e,!r.__c&&(r.__=[n?n(t):qn(void 0,
t),function(a){var l=r.__N?r.__N[0]:r.__[0],c=r.t(l,a);l!==c&&(r.__N=[c,r.__[1]],r.__c.setState({}))}],r.__c=I,!I.__f)){var o=function(a,l,c){if(!r.__c.__H)return!0;
var d=!1,p=r.__c.props!==a;if(r.__c.__H.__.some(function(f){if(f.__N){d=!0;var g=f.__[0];f.__=f.__N,f.__N=void 0,g!==f.__[0]&&(p=!0)}}),i){var m=i.call(this,a,l,
c);return d?m||p:m}return!d||p};I.__f=!0;var i=I.shouldComponentUpdate,s=I.componentWillUpdate;I.componentWillUpdate=function(a,l,c){if(this.__e){var d=i;i=void 0,
o(a,l,c),i=d}s&&s.call(this,a,l,c)},I.shouldComponentUpdate=o}return r.__N||r.__}function $(e,t){var n=st(_e++,3);!D.__s&&Vt(n.__H,t)&&(n.__=e,n.u=t,I.__H.__h.push(
n))}function Un(e,t){var n=st(_e++,4);!D.__s&&Vt(n.__H,t)&&(n.__=e,n.u=t,I.__h.push(n))}function oe(e){return it=5,lt(function(){return{current:e}},[])}function lt(e,t){var n=st(_e++,7);return Vt(n.__H,t)&&(n.__=e(),n.__H=t,n.__h=e),n.__}function Wo(){for(var e;e=Vn.shift();){var t=e.__H;if(e.__P&&t)try{t.__h.some(ot),t.__h.some(Bt),t.__h=[]}catch(n){t.__h=[],D.__e(n,e.__v)}}}D.__b=function(e){I=
null,Dn&&Dn(e)},D.__=function(e,t){e&&t.__k&&t.__k.__m&&(e.__m=t.__k.__m),jn&&jn(e,t)},D.__r=function(e){zn&&zn(e),_e=0;var t=(I=e.__c).__H;t&&(jt===I?(t.__h=[],
I.__h=[],t.__.some(function(n){n.__N&&(n.__=n.__N),n.u=n.__N=void 0})):(t.__h.some(ot),t.__h.some(Bt),t.__h=[],_e=0)),jt=I},D.diffed=function(e){On&&On(e);var t=e.
__c;t&&t.__H&&(t.__H.__h.length&&(Vn.push(t)!==1&&In===D.requestAnimationFrame||((In=D.requestAnimationFrame)||jo)(Wo)),t.__H.__.some(function(n){n.u&&(n.__H=n.
u,n.u=void 0)})),jt=I=null},D.__c=function(e,t){t.some(function(n){try{n.__h.some(ot),n.__h=n.__h.filter(function(r){return!r.__||Bt(r)})}catch(r){t.some(function(o){
o.__h&&(o.__h=[])}),t=[],D.__e(r,n.__v)}}),Hn&&Hn(e,t)},D.unmount=function(e){Wn&&Wn(e);var t,n=e.__c;n&&n.__H&&(n.__H.__.some(function(r){try{ot(r)}catch(o){t=
o}}),n.__H=void 0,t&&D.__e(t,n.__v))};var Bn=typeof requestAnimationFrame=="function";function jo(e){var t,n=function(){clearTimeout(r),Bn&&cancelAnimationFrame(
t),setTimeout(e)},r=setTimeout(n,35);Bn&&(t=requestAnimationFrame(n))}function ot(e){var t=I,n=e.__c;typeof n=="function"&&(e.__c=void 0,n()),I=t}function Bt(e){
var t=I;e.__c=e.__(),I=t}function Vt(e,t){return!e||e.length!==t.length||t.some(function(n,r){return n!==e[r]})}function qn(e,t){return typeof t=="function"?t(e):
t}function ct(e,t){document.cookie=`caps_${e}=${t}; max-age=31536000; samesite=strict`}function Ae(e){let t=`caps_${e}=`;return document.cookie.split("; ").find(n=>n.
startsWith(t))?.slice(t.length)}function he(e,t){let n=0;for(let r=0;r<t;++r)Gn.has(e.kinds[r]??"")||++n;return Gn.has(e.kinds[t]??"")?-1:n%6}var Gn=new Set(["start","stop","evaluation_due","e\
dge_full","transfer_progress","gradient_ready","timer","crash","down","proposal","view"]),Fe=Object.values(W).filter(e=>typeof e=="number");function ee(e){return N().
activities[e]??""}var Ut,Kn=[];function Bo(){let e=getComputedStyle(document.documentElement),t=n=>e.getPropertyValue(`--${n}`).trim();return{text:t("text"),muted:t(
"muted"),faint:t("faint"),line:t("line"),edge:t("edge"),background:t("background"),accent:t("accent"),activities:Fe.map(n=>t(W[n])),kinds:[1,2,3,4,5,6].map(n=>t(
`kind-${n}`)),series:[1,2,3,4,5,6,7,8].map(n=>t(`series-${n}`)),font:e.fontFamily}}function N(){return Ut??=Bo(),Ut}function we(e){Kn.push(e)}function Xn(){Ut=void 0;
for(let e of Kn)e()}matchMedia("(prefers-color-scheme: dark)").addEventListener("change",Xn);function dt(){let e=document.documentElement,t=getComputedStyle(e).
colorScheme==="dark";e.dataset.theme=t?"light":"dark",ct("theme",e.dataset.theme),Xn()}function Yn(){let e=Ae("theme");e&&(document.documentElement.dataset.theme=
e)}var Jn=matchMedia("(prefers-reduced-motion: reduce)"),ut=[[0,34,78],[50,65,109],[87,93,109],[112,113,115],[138,134,120],[165,156,116],[195,179,105],[225,204,
85],[254,232,56]];function Ie(e){let t=Math.min(Math.max(e,0),1)*(ut.length-1),n=Math.min(Math.floor(t),ut.length-2),r=ut[n],o=ut[n+1];return`rgb(${r.map((s,a)=>Math.
round(s+(o[a]-s)*(t-n))).join(",")})`}function L(e,...t){let[,n]=at(o=>o+1,0),r=e.state;return $(()=>(e.state!==r&&n(0),e.subscribe(o=>t.some(i=>o.has(i))&&n(0))),[e]),e.state}function Qn(){let[,e]=at(
t=>t+1,0);$(()=>we(()=>e(0)),[])}function Zn(e){let[t,n]=M({width:0,height:0});return Un(()=>{let r=e.current,o=new ResizeObserver(()=>n({width:r.clientWidth,height:r.
clientHeight}));return o.observe(r),()=>o.disconnect()},[]),t}function pt(e,t,n){let[r,o]=M({result:null,error:""});return $(()=>{let i=!0;if(!n)return;let s=setTimeout(
()=>{C("command",{recording:e,event:t,line:n}).then(a=>i&&o({result:a,error:""}),a=>i&&o({result:null,error:a.message}))},80);return()=>{i=!1,clearTimeout(s)}},
[e,t,n]),n?r:{result:null,error:""}}function De(e,t){let{recording:n,event:r,playing:o}=L(e,"recording","event","playing"),[i,s]=M(r);return!o&&i!==r&&s(r),pt(n,
o?i:r,t)}function mt(e,t,n){let{recording:r,event:o,playing:i}=L(e,"recording","event","playing","pinned"),[s,a]=M({response:null,error:""});return $(()=>{if(i)
return;let l=!0,c=setTimeout(()=>{let{first:d,nodes:p}=e.state.run;n(e.state,o<d?d+p.length-1:o).then(m=>l&&a({response:m,error:""}),m=>l&&a({response:null,error:m.
message}))},80);return()=>{l=!1,clearTimeout(c)}},[r,o,i,t]),s}var Vo=[["s",1e9],["ms",1e6],["\xB5s",1e3],["ns",1]];function qt(e){return Vo.find(([,t])=>Math.abs(e)>=t)??["ns",1]}function P(e,t=0){let[n,r]=qt(e),o=t>0?Math.
min(6,Math.max(0,Math.ceil(Math.log10(r/t)))):-1,i=e/r,s=o<0?String(Number(i.toPrecision(4))):i.toFixed(o);return e===0?"0":`${s} ${n}`}function z(e){if(e==null)
return"\u2013";if(Number.isInteger(e)&&Math.abs(e)<1e6)return String(e);let t=Math.abs(e);return t>=1e6||t<.001&&t>0?e.toExponential(2).replace("e+","e"):String(
Number(e.toPrecision(4)))}function ke(e){for(let[t,n]of[["TB",1e12],["GB",1e9],["MB",1e6],["kB",1e3]])if(e>=n)return`${(e/n).toPrecision(3)} ${t}`;return`${e} B`}
function J(e){return e.replaceAll("_"," ")}function ft(e){return e.charAt(0).toUpperCase()+e.slice(1)}function O(e,t){return e.nodes[t??-1]?.name??"all"}function ht(e,t,n,r){
let o=O(e,r);return r<0?W[n]:n===2?`waiting for ${o}`:n===6?`waiting for a timeout or timer${r===t?"":` of ${o}`}`:`${r===t?"own message":`message from ${o}`} i\
n flight (${W[n]})`}function gt(e,t){let n=i=>e.nodes.find(s=>s.id===i)?.name??`node ${i}`,o=t.source>=0&&t.source!==t.destination?` from ${n(t.source)}`:"";return`${n(
t.destination)} ${Uo(t)}${o}`}function Uo(e){return e.kind==="gradient_ready"?e.norm===null?"finished computing":"computed a gradient":e.kind==="start"?"started":
e.kind==="stop"?"stopped":e.kind==="evaluation_due"?"reported its model":e.kind==="crash"||e.kind==="down"?"went down":e.kind==="timer"?"handled a timer":e.kind===
"edge_full"?"waited for a full edge":e.kind==="transfer_progress"?"waited for a slow transfer":`received \u201C${J(e.kind)}\u201D`}function er(e){let{protocol:t,
model:n,data:r}=e.scenario,o=new Map;for(let a of e.nodes)o.set(a.role,(o.get(a.role)??0)+1);let i=[...o].map(([a,l])=>`${l} ${a}${l===1?"":"s"}`).join(", "),s=[
t,n&&r?`${n} on ${r}`:n];return[i,...s,`${e.clock} clock`,P(e.end)].filter(Boolean).join(" \xB7 ")}function te(e,t){let n=({name:s,fork:a})=>a?a.settings.join("\
, ")||"unchanged fork":s,r=s=>n(s)+(s.fork?` at ${P(s.fork.time)}`:""),o=e[t];if(!o)return"";for(let s of[n,r])if(e.filter(a=>s(a)===s(o)).length===1)return s(o);
let i=o.file.split("/").at(-2)??o.file;return o.fork?`${n(o)} (${i})`:i}var ae=7;function bt(e){let t=Math.floor(Math.log10(e));return[1,2,5,10].map(n=>+`${n}e${t}`).find(n=>n>=e*(1-1e-9))}function Gt(e,t,n){let r=Math.ceil(e/n-1e-9),
o=Math.floor(t/n+1e-9)-r+1;return Array.from({length:o},(i,s)=>Number(((r+s)*n).toPrecision(15)))}function Kt(e){return Math.max(0,Math.ceil(-Math.log10(e)-1e-9))}
function vt(e,t,n){let[r,o]=qt(t),i=c=>bt(Math.max(1,(t-e)*c/Math.max(n,c))),s=(c,d)=>c===0?"0":`${(c/o).toFixed(Kt(d/o))} ${r}`,a=s(t,i(56)).length*ae,l=i(Math.
max(56,a+16,n/14));return Gt(Math.max(e,0),t,l).map(c=>({value:c,label:s(c,l)}))}function ne(e){let t=Number.POSITIVE_INFINITY,n=Number.NEGATIVE_INFINITY;for(let r of e)r!==null&&(t=Math.min(t,r),n=Math.max(n,r));return[t,n]}var Xt=e=>e.filter(
t=>t!==0).map(Math.abs);function rr(e){let t=Float64Array.from(Xt(e)).sort(),[n=1,r=1,o=1]=[0,t.length>>2,-1].map(i=>t.at(i));return o>100*r||o>1e6*n}function or(e,t,n){
let r=Math.max(2,Math.floor(n)),[o,i]=ne(e);if(!t||o===0&&i===0)return tr(e,r);if(o<=0)return qo(e,r);if(i>=10*o)return nr(o,i,r);let s=tr(e,r).ticks.filter(a=>a.
value>0);return s.length<2?nr(o,i,r):yt(s,Math.log10,o)}function yt(e,t,n=Number.POSITIVE_INFINITY){let[r,o]=ne(e.map(a=>a.value)),i=t(Math.min(r,n)),s=t(o)-i;return{
ticks:e,position:a=>(t(a)-i)/s}}var ir=e=>e>=.001&&e<1e6,sr=e=>e.toExponential().replace("e+","e").replace(/e0$/,"");function ar(e,t,n){let r=Math.floor(e/n+1e-5),
o=Math.max(Math.ceil(t/n-1e-5),r+1);return Gt(r*n,o*n,n)}function tr(e,t){let[n,r]=ne(e),o=Math.max(-n,r);r-n<=o*1e-6&&([n,r]=o===0?[0,1]:[Math.min(n,0),Math.max(
r,0)]);let i=e.every(Number.isInteger)?1:0,s=bt(Math.max(i,(r-n)/t)),a=o===0||ir(o),l=ar(n,r,s).map(c=>({value:c,label:a?c.toFixed(Kt(s)):sr(c)}));return yt(l,c=>c)}
function lr(e){let t=Xt(e).every(ir);return e.map(n=>({value:n,label:t?String(n):sr(n)}))}function cr(e,t,n){let[r,o]=[Math.log10(e),Math.log10(t)];return ar(r,
o,bt(Math.max(1,(o-r)/n)))}function nr(e,t,n){let r=3*Math.log10(t/e)<n?[1,2,5]:[1],o=cr(e,t,n).flatMap(s=>r.map(a=>+`${a}e${s}`)),i=o.filter((s,a)=>(o[a+1]??1/0)>
e&&(o[a-1]??0)<t);return yt(lr(i.length>1?i:o),Math.log10)}function qo(e,t){let[n,r]=ne(e),o=n<0&&r>0?2:1,[i,s]=ne(Xt(e)),a=cr(i,s,Math.max(1,t/o-1)),[l=0,c=1]=a,
d=(p,m)=>a.filter((f,g)=>(g===0?0:10**(a[g-1]??0))<m).map(f=>p*+`1e${f}`);return yt(lr([...d(-1,-n).reverse(),0,...d(1,r)]),p=>p&&Math.sign(p)*(Math.log10(Math.
abs(p))+c-2*l))}var Go=0;function u(e,t,n,r,o,i){t||(t={});var s,a,l=t;if("ref"in l)for(a in l={},t)a=="ref"?s=t[a]:l[a]=t[a];var c={type:e,props:l,key:n,ref:s,__k:null,__:null,__b:0,__e:null,
__c:null,constructor:void 0,__v:--Go,__i:-1,__u:0,__source:o,__self:i};if(typeof e=="function"&&(s=e.defaultProps))for(a in s)l[a]===void 0&&(l[a]=s[a]);return R.
vnode&&R.vnode(c),c}function le({label:e,close:t,children:n}){return u("div",{class:"backdrop",onClick:t,children:u("div",{role:"dialog","aria-modal":"true","aria-label":e,onClick:r=>r.
stopPropagation(),onKeyDown:r=>{r.key==="Escape"&&(r.stopPropagation(),t())},children:n})})}function ur({ended:e}){let[t,n]=M(!1);if(!e?.status)return null;let{status:r,text:o,warnings:i=[]}=e,s=i.length;if(r==="ok"&&s===0)return null;let a=()=>n(!1);return u(
F,{children:[u("button",{type:"button",class:"run-status",onClick:()=>n(!0),children:[r,s>0&&`, ${s} ${s===1?"warning":"warnings"}`]}),t&&u(le,{label:"Run statu\
s",close:a,children:[u("h2",{children:["Status: ",r]}),u("ul",{class:"run-warnings",children:[o&&u("li",{children:o}),i.map(l=>u("li",{children:l}))]}),u("butto\
n",{type:"button",ref:l=>l?.focus(),onClick:a,children:"Close"})]})]})}function Ko(e){return e.problem?e.problem:e.state===0?`Loading: ${e.events} events so far\u2026`:e.state===1?"":e.ended?e.ended.text:"Incomplete recording: the \
run did not finish."}function pr({store:e,open:t,tour:n}){let{run:r,recordings:o,recording:i,error:s,tour:a}=L(e,"run","revision","recording","recordings","erro\
r","help","tour"),l=s||Ko(r);return u("header",{children:[o.length>1?u("select",{"aria-label":"Recording",value:i,onChange:c=>t(Number(c.currentTarget.value)),children:o.
map((c,d)=>u("option",{value:d,title:c.file,children:te(o,d)}))}):u("h1",{title:r.file,children:r.name}),u("p",{class:"muted",children:er(r)}),r.scenario.target_note&&
u("p",{class:"muted",title:r.scenario.target_note,children:r.scenario.target_note}),l&&u("p",{class:"status",role:"status",title:l,children:l}),u(ur,{ended:r.ended}),
n&&a===null&&u("button",{type:"button",class:"start-tour",onClick:n,children:"Take a one-minute tour"}),u("button",{type:"button",title:"Time per node and busie\
st links (b)",onClick:()=>e.set({breakdown:!0}),children:"Time breakdown"}),u("button",{type:"button",class:"plain","aria-label":"Toggle dark mode",title:"Toggl\
e dark mode",onClick:dt,children:"\u25D0"}),u("button",{type:"button",class:"plain","aria-label":"Help",title:"Help (?)",onClick:()=>e.set({help:!e.state.help}),
children:"?"})]})}var Xo=1.5;function ze(e,t){let{speed:n,run:r}=e.state,o=n*Xo**t;e.set({speed:Math.min(Math.max(o,r.pace/1e3),Math.max(r.end,1))})}function mr({
store:e,cursor:t,player:n}){let{playing:r,speed:o,run:i,following:s}=L(e,"playing","speed","run","revision","following"),a=(l,c,d,p="plain")=>u("button",{type:"\
button",class:p,"aria-label":l,title:l,onClick:d,children:c});return u("div",{class:"playback",role:"toolbar","aria-label":"Playback",children:[a("Previous roun\
d (shift \u2190)","\xAB",()=>void t.go("back round")),a("Previous event (\u2190)","\u2039",()=>void t.go("back")),u("button",{type:"button",class:"play",title:"\
space",disabled:i.events===0,onClick:()=>n.toggle(),children:r?"Pause":"Play"}),a("Next event (\u2192)","\u203A",()=>void t.go("step")),a("Next round (shift \u2192)",
"\xBB",()=>void t.go("step round")),u("span",{class:"speed",children:[a("Slower (,)","\u2212",()=>ze(e,-1)),u("output",{"aria-label":"Speed",children:[P(Number(
o.toPrecision(2))),"/s"]}),a("Faster (.)","+",()=>ze(e,1))]}),u("span",{class:"space"}),i.state===1&&u("button",{type:"button",class:"live","aria-pressed":s,title:"\
Follow the live run (l)",onClick:()=>rt(e),children:"live"}),u(Yo,{store:e})]})}function Yo({store:e}){let{time:t,run:n}=L(e,"time","run","revision");return u("\
output",{class:"clock","aria-label":"Run time",children:[P(t,n.pace/10)," ",u("span",{class:"muted",children:["/ ",P(n.end)]})]})}var dr=16,Jo={computing:"Compu\
ting a gradient",waiting:"Waiting for the work of another node",latency:"Waiting for a message that is crossing the latency of its route",transfer:"Waiting for \
a message that is being transmitted or queued",timer:"Waiting for a timer, such as the timeout for a lost message",idle:"Not started, finished, or not sampled f\
or a round",down:"Crashed or stopped"};function fr({store:e}){let{colorMetric:t,run:n,moment:r,edges:o,grouped:i}=L(e,"colorMetric","run","revision","moment","e\
dges","grouped"),[s,a]=ne(r?.values??[]),l=n.kinds.map((d,p)=>[d,he(n,p)]).filter(([,d])=>d>=0).slice(0,6),c=d=>{let p=n.nodes.findIndex(m=>m.id===d);p>=0&&e.set(
{node:p})};return u("div",{class:"legend",children:[u("select",{"aria-label":"Node color",value:t,onChange:d=>e.set({colorMetric:d.currentTarget.value}),children:[
u("option",{value:"",children:"activity"}),n.metrics.map(d=>u("option",{value:d,children:J(d)}))]}),t?u("span",{class:"scale",children:[Number.isFinite(s)?z(s):
"no value yet"," ",u("i",{class:"ramp"})," ",Number.isFinite(a)?z(a):""]}):Object.entries(Jo).map(([d,p])=>u("span",{title:p,children:[u("i",{class:d})," ",d]})),
l.map(([d,p])=>u("span",{children:[u("i",{class:`message kind-${p+1}`})," ",J(d)]})),u("select",{"aria-label":"Edge width",value:o,onChange:d=>e.set({edges:d.currentTarget.
value}),children:[u("option",{value:"bytes",children:"edges by bytes"}),u("option",{value:"latency",children:"edges by latency"})]}),n.nodes.length>dr&&u("label",
{children:[u("input",{type:"checkbox",checked:i,onChange:d=>e.set({grouped:d.currentTarget.checked})})," ","group nodes"]}),n.nodes.length>dr&&u("input",{type:"\
number","aria-label":"Find a node",placeholder:"find node",onInput:d=>c(d.currentTarget.valueAsNumber)})]})}var hr=["compute","transfer","latency","waiting","offline","unsampled"],Qo=6,gr=e=>`${(100*e).toFixed(1)}%`;function Zo({overview:e,nodes:t}){let n=Math.max(...e.
map(o=>o.total)),r=hr.filter(o=>e.some(i=>i[o]>0));return u(F,{children:[u("p",{class:"presets",children:r.map(o=>u("span",{children:[u("i",{class:`part-${o}`}),
" ",o]}))}),u("table",{"aria-label":"Time per node",children:e.map(o=>u("tr",{children:[u("td",{children:o.name}),u("td",{class:"stack",children:hr.filter(i=>o[i]>
0).map(i=>u("span",{class:`part-${i}`,style:{width:`${100*o[i]/n}%`},title:`${i}: ${P(1e9*o[i])} (${gr(o[i]/o.total)})`}))}),u("td",{class:"number",children:P(1e9*
o.total)})]}))}),e.length<=t.length&&u("p",{class:"muted",children:"Shows only the busiest and the most idle nodes."})]})}function ei({links:e}){return u("table",
{"aria-label":"Busiest links",children:[u("tr",{children:[u("th",{children:"link"}),["Mbit/s","traffic","utilization"].map(t=>u("th",{class:"number",children:t}))]}),
e.slice(0,Qo).map(t=>u("tr",{children:[u("td",{children:t.name}),u("td",{class:"number",children:z(8*t.capacity/1e6)}),u("td",{class:"number",children:ke(Math.round(
t.bytes))}),u("td",{class:"number",children:gr(t.utilization)})]}))]})}function ti({recording:e}){let[t,n]=M(null);return $(()=>{C("breakdown",{recording:e}).then(
n,n)},[]),t===null?u("p",{class:"muted",children:"Analyzing\u2026"}):t instanceof Error?u("p",{class:"error",children:t.message}):u(F,{children:[t.findings.map(
r=>u("p",{children:r})),t.overview.length>0&&u(Zo,{...t}),t.links.length>0&&u(ei,{...t}),t.notes.map(r=>u("p",{class:"muted",children:r}))]})}function br({store:e}){
let{breakdown:t,recording:n}=L(e,"breakdown","recording");if(!t)return null;let r=()=>e.set({breakdown:!1});return u(le,{label:"Time breakdown",close:r,children:u(
"div",{class:"breakdown",children:[u("h2",{children:"Time breakdown"}),u(ti,{recording:n},n),u("button",{type:"button",autofocus:!0,onClick:r,children:"Close"})]})})}function ge({role:e}){return e==="server"||e==="site"}function ce(e,t){return e.nodes.flatMap((n,r)=>n.role===t?r:[])}function xt(e){let t=new Map;for(let[r,o]of e.
edges)e.nodes[o]?.role==="site"&&t.set(r,o);let n=new Map;return e.nodes.forEach((r,o)=>{if(ge(r))return;let i=t.get(o)??-1;n.has(i)||n.set(i,[]),n.get(i)?.push(
o)}),n}function _t(e){let t=ce(e,"server"),n=e.nodes.length>8?e.stragglers:[];return[...new Set([...t.slice(0,1),...n.slice(0,3).map(([r])=>r),...t,...ce(e,"sit\
e"),...e.nodes.keys()])]}function wt(e,t){return e.stragglers.find(([n])=>n===t)?.[1]}var ni=8,ri=6,oi=1e3;function kt({recordings:e,recording:t}){let n=o=>e[o]?.name==="tour",r=e[t]?.fork?.parent;return[...e.keys()].filter(o=>o!==t&&n(o)===n(t)).
sort((o,i)=>+(i===r)-+(o===r)).slice(0,ri-1)}function St(e,t){let n=new Set,r="";for(let o of[e.recording,...kt(e)].sort((i,s)=>i-s))if(o<=t){let i=o;for(;n.has(
ue(i));)++i;n.add(r=ue(i))}return r}function ue(e){let{series:t}=N();return t[e%t.length]??""}function Se({run:e},t){return t.recordings.length===1&&e.nodes.length<=
ni}function vr(e,t){return t.recordings.flatMap(n=>e[n]?.fork?.time??[])}function yr(e,t){let n=kt(e).filter(i=>!t.includes(i)),[r,o]=M({});return $(()=>{let i=!0,
s=async l=>{let c=await C("growth",{recording:l});i&&(o(d=>({...d,[l]:c})),c.state!==2&&setTimeout(a,oi,l))},a=l=>void s(l).catch(()=>{});return n.forEach(a),()=>{
i=!1}},[n.join()]),{recordings:[e.recording,...n],end:Math.max(1,e.run.end,...n.map(i=>r[i]?.end??0)),revision:[e.revision,e.run.state,...n.map(i=>[r[i]?.events,
r[i]?.state])].join()}}function Yt(e,{end:t}){return{metric:e,from:0,to:t,columns:700}}function xr(e,t){let[n,r]=M({}),o=lt(()=>[],[]);return $(()=>{if(t)for(let i of e.
recordings){let s=a=>r(l=>({...l,[i]:a}));(o[i]??=new B("states",s,a=>s(a))).request({recording:i})}},[t,JSON.stringify(e)]),n}function _r(e,t,n){let[r,o]=M({}),
i=lt(()=>e.recordings.map((c,d)=>{let p=m=>o(f=>({...f,[n]:{...f[n],[d]:m}}));return new B("curves",p,()=>p(null))}),[n,e.recordings.length]),a=n==="loss"&&e.run.
nodes[0]?.role==="client"?[]:ce(e.run,"server"),l=Se(e,t)?[]:[e.node??0,...a.slice(0,1)];return $(()=>{for(let c of t.recordings)i[c]?.request({recording:c,nodes:l,
...Yt(n,t)})},[i,JSON.stringify([t,l])]),r[n]??{}}function ii(e){let t=null;return e.map(n=>n===null?null:(t=t===null?n:.9*t+.1*n,t))}function wr(e,t,n,r){let{run:o,
node:i,recordings:s}=e,a=r?ii:d=>d,[l]=ce(o,"server"),c={lines:[],band:null,nonFinite:[]};for(let d of[...t.recordings].reverse()){let p=n[d];if(!p)continue;let{
times:m,spread:f}=p,g=St(e,d),b=p.curves.find(x=>i!==null&&x.node===i),h=x=>c.lines.push({...x,times:m,values:a(x.values)});if(Se(e,t)){for(let x of[...p.curves].
reverse())h({label:O(o,x.node),color:ue(x.node??0),emphasis:b?x===b?"strong":"faint":"normal",values:x.values});for(let[x,w]of p.non_finite)c.nonFinite.push({time:x,
color:ue(w??0)});continue}let v=f.count>1?f.aggregation:f.of,y=b?O(o,i):v,_=p.curves.find(x=>x.node===l&&x!==b);_&&f.count>1&&t.recordings.length===1&&h({label:O(
o,_.node),color:ue(g===ue(0)?1:0),emphasis:"normal",values:_.values}),h({label:t.recordings.length>1?`${te(s,d)}, ${y}`:y,color:g,emphasis:"strong",values:b?.values??
f.middle}),d===e.recording&&f.count>1&&(c.band={of:f.of,color:g,times:m,low:a(f.low),high:a(f.high)});for(let x of new Set(p.non_finite.map(([w])=>w)))c.nonFinite.
push({time:x,color:g})}return c}function kr(e,t){let n=t.curves.map(o=>O(e,o.node)),r=t.times.map((o,i)=>[o/1e9,...t.curves.map(s=>s.values[i]??"")].join(","));return[["seconds",...n].join(","),
...r,""].join(`
`)}function Sr(e){let t=e.cloneNode(!0),n=16,r=e.height.baseVal.value;for(let o of e.querySelectorAll("title")){let i=document.createElementNS(t.namespaceURI,"t\
ext");i.textContent=o.textContent,i.setAttribute("x","16"),i.setAttribute("y",String(r+=n));let s=o.parentElement?.getAttribute("stroke");s&&i.setAttribute("fil\
l",s),t.append(i)}for(let o of[t,t.querySelector("rect")])o?.setAttribute("height",String(r+n));return new XMLSerializer().serializeToString(t)}function Jt(e,t,n){
let r=document.createElement("a");r.href=URL.createObjectURL(new Blob([e],{type:t})),r.download=n,r.click(),setTimeout(()=>URL.revokeObjectURL(r.href),1e3)}function si({store:e,cursor:t,other:n}){let{recording:r,recordings:o,run:i}=e.state,[s,a]=M(null);if($(()=>{let g=!0;return a(null),i.state===2&&Promise.all([C(
"apart",{recording:r,other:n}),C("apart",{recording:n,other:r})]).then(b=>g&&a(b)).catch(()=>{}),()=>{g=!1}},[i,n]),!s)return null;let[l,c]=s,d=i.first+2*i.nodes.
length;if(l.event!==null&&l.event<d)return null;let p=te(o,n);if(l.event===null)return u("span",{children:["identical to ",p]});if(l.time===null)return u("span",
{children:["ends before ",p]});let m=Math.min(l.time,c.time??l.time),f=()=>{if(m===l.time)return void t.go(`goto ${l.event}`);e.set({playing:!1}),t.scrub(m),t.show(
m)};return u("button",{type:"button",class:"link",title:`Go to the first difference from ${p}`,onClick:f,children:["first difference at ",P(m)]})}function ai({store:e,
cursor:t}){let{recording:n,recordings:r}=e.state,o=r[n]?.fork;if(!o)return null;let i=o.settings.join(", ");return u("span",{class:"branch-point",title:i,children:[
u("button",{type:"button",class:"link",title:`Go to event ${o.event}, the last one shared with the parent`,onClick:()=>void t.go(`goto ${o.event}`),children:["f\
orked at ",P(o.time)]}),o.parent===null&&" (parent not found)",i&&`: ${i}`]})}function Mr({series:{lines:e,band:t},overlay:n}){let r=n.recordings.length>1?e.slice(
-1):[...e];return u("div",{class:"chart-legend series",children:[r.reverse().map(({color:o,label:i})=>u("span",{children:[u("i",{style:{background:o}})," ",i]})),
t&&u("span",{children:[u("i",{class:"band",style:{background:t.color}})," range of"," ",t.of]})]})}function Cr({store:e,cursor:t,overlay:n,hidden:r,setHidden:o}){
let{state:i}=e,{run:s,node:a,recording:l,recordings:c}=i,d=kt(i),p=f=>u("i",{style:{background:f}}),m=f=>o(r.includes(f)?r.filter(g=>g!==f):[...r,f]);return u("\
div",{class:"chart-legend",children:[n.recordings.length>1&&u("span",{children:[p(St(i,l))," ",te(c,l)]}),d.map(f=>u("button",{type:"button",class:r.includes(f)?
"off":"",title:`Show or hide ${c[f]?.file}`,onClick:()=>m(f),children:[p(St(i,f))," ",te(c,f),f===c[l]?.fork?.parent&&" (parent)"]})),Se(i,n)&&s.nodes.map((f,g)=>u(
"button",{type:"button","aria-current":g===a,onClick:()=>e.set({node:g===a?null:g}),children:[p(ue(g))," ",f.name]})),u(ai,{store:e,cursor:t}),d[0]!==void 0&&u(
si,{store:e,cursor:t,other:d[0]})]})}var li=22,ci=25;function Tr({lines:e,band:t}){return[...e.map(n=>n.values),t?.low??[],t?.high??[]].flat().filter(n=>n!==null)}function Pr({width:e,height:t},n,r,o,i){
let[s,a]=[i?28:16,t-22],l=Math.min(8,(a-s)/li),c=or(n.length>0?n:[0],r,l),p=Math.max(5,...c.ticks.map(m=>m.label.length))*ae+14;return{width:e,height:t,left:p,right:e-
24,top:s,bottom:a,end:o,scale:c}}function Qt({left:e,right:t,end:n},r){return e+Math.min(Math.max(r,0),n)/n*(t-e)}function Er({frame:e,series:t,branches:n,title:r,
svg:o}){let{width:i,height:s,left:a,right:l,top:c,bottom:d,end:p,scale:m}=e,f=N(),g=x=>Qt(e,x),b=x=>d-m.position(x)*(d-c),h=(x,w)=>w.flatMap((S,E)=>S===null?[]:
`${g(x[E]??0).toFixed(1)} ${b(S).toFixed(1)}`),v=({label:x,color:w,emphasis:S,times:E,values:A})=>{let k=h(E,A);return u("g",{stroke:w,opacity:S==="faint"?.3:1,
children:[u("title",{children:x}),u("path",{class:"line",d:k.length>0?`M${k.join("L")}`:"","stroke-width":S==="strong"?1.6:1.2}),k.length<ci&&u("path",{d:k.map(
T=>`M${T}h0`).join(""),"stroke-width":5})]})},{band:y}=t,_=(x,w)=>!n.slice(0,w).some(S=>Math.abs(g(S)-g(x))<30);return u("svg",{ref:o,width:i,height:s,role:"img",
"font-family":f.font,"font-size":11,fill:f.muted,children:[u("title",{children:r}),u("rect",{width:i,height:s,fill:f.background}),u("g",{class:"y-axis","text-an\
chor":"end",children:m.ticks.map(({value:x,label:w})=>[u("path",{d:`M${a} ${b(x)}H${l}`,stroke:f.line}),u("text",{x:a-8,y:b(x)+4,children:w})])}),u("g",{class:"\
x-axis","text-anchor":"middle",children:vt(0,p,l-a).map(({value:x,label:w})=>[u("path",{d:`M${g(x)} ${d}v4`,stroke:f.faint}),u("text",{x:Math.min(g(x),i-w.length*
ae/2),y:d+17,children:w})])}),y&&h(y.times,y.high).length>0&&u("path",{d:`M${[...h(y.times,y.high),...h(y.times,y.low).reverse()].join("L")}Z`,fill:y.color,opacity:.2}),
u("g",{fill:"none","stroke-linejoin":"round","stroke-linecap":"round",children:[t.lines.map(v),t.nonFinite.map(({time:x,color:w})=>u("path",{class:"non-finite",
d:`M${g(x)} ${c-13}l5 9h-10z`,fill:w}))]}),n.map((x,w)=>u("g",{class:"branch",children:[u("path",{d:`M${g(x)} ${c-3}V${d}`,stroke:f.text,"stroke-dasharray":"4 3"}),
_(x,w)&&u("text",{x:g(x),y:c-6,"text-anchor":"middle",fill:f.text,children:"fork"})]}))]})}var ui=4;function di({times:e,values:t},n){let r=null,o=Number.POSITIVE_INFINITY;return t.forEach((i,s)=>{let a=Math.abs((e[s]??0)-n);i!==null&&a<o&&([r,o]=[i,a])}),
r}function Rr({store:e,cursor:t,frame:n,lines:r}){let{time:o,window:i,hover:s}=L(e,"time","window","hover"),[a,l]=M(null),[c,d]=M(!1),{left:p,right:m,top:f,bottom:g,
end:b}=n,h=x=>Qt(n,x)-p,v=x=>Math.min(Math.max(x.offsetX/(m-p),0),1)*b,y=(x,w)=>({left:h(Math.min(x,w)),width:Math.max(2,Math.abs(h(w)-h(x)))}),_=x=>{if(a===null)
return;let w=v(x);if(l(null),Math.abs(h(w)-h(a))>=ui)return t.window([Math.min(w,a),Math.max(w,a)]);e.set({playing:!1}),t.scrub(w),t.show(w)};return u("div",{class:"\
plot-area",style:{left:p,top:f,width:m-p,height:g-f},onPointerDown:x=>{x.button===0&&(x.currentTarget.setPointerCapture(x.pointerId),l(v(x)))},onPointerMove:x=>{
d(!0),e.set({hover:v(x)})},onPointerUp:_,onPointerCancel:()=>l(null),onPointerLeave:()=>{d(!1),e.set({hover:null})},children:[(i[0]>0||i[1]<b)&&u("div",{class:"\
window",style:y(...i)}),a!==null&&u("div",{class:"selection",style:y(a,s??a)}),s!==null&&u("div",{class:"hover",style:{left:h(s)}}),u("div",{class:"playhead",style:{
translate:`${h(o)}px`}}),c&&s!==null&&a===null&&u("div",{class:"readout",style:s>b/2?{left:4}:{right:4},children:[u("span",{children:P(s)}),u("span",{}),[...r].
reverse().map(x=>[u("span",{children:[u("i",{style:{background:x.color}})," ",x.label]}),u("span",{class:"number",children:z(di(x,s))})])]})]})}var $r=e=>e===V?"protocol state\u2026":J(e);function Nr({store:e,cursor:t}){let n=L(e,"run","revision","recordings","metrics","node","expanded");Qn();let{run:r,
metrics:o,expanded:i}=n,[s,a]=M(!1),[l,c]=M([]),d=yr(n,l),p=xr(d,o.some(y=>y.startsWith(V))),m=p[n.recording],g=(m instanceof Error?[]:m?.names??[]).map(y=>V+y),
[b=V]=g;$(()=>{if(b===V||!o.includes(V))return;let y=o.map(_=>_===V?b:_);e.set({metrics:[...new Set(y)]})},[b,o]);let h=[...r.metrics,...g];g.length===0&&n.capabilities.
exact&&r.events>0&&h.push(V);let v=h.filter(y=>!o.includes(y));return u(F,{children:[u("div",{class:"chart-toolbar",children:[u("select",{"aria-label":"Add a me\
tric",value:"",disabled:v.length===0,onChange:y=>e.set({metrics:[y.currentTarget.value,...o]}),children:[u("option",{value:"",hidden:!0,children:"Add a metric"}),
v.map(y=>u("option",{value:y,children:$r(y)}))]}),u("span",{class:"space"}),u("button",{type:"button",class:"plain","aria-pressed":s,onClick:()=>a(!s),children:"\
smooth"}),u("button",{type:"button",class:"plain",title:"Give the charts the whole window (c)","aria-pressed":i,onClick:()=>e.set({expanded:!i}),children:"expan\
d"})]}),u(Cr,{store:e,cursor:t,overlay:d,hidden:l,setHidden:c}),u("div",{class:"chart-list",children:o.map(y=>u(mi,{store:e,cursor:t,overlay:d,metric:y,smooth:s,
offered:h,states:p},y))})]})}function pi(e){return e?e instanceof Error?e.message:e.names.length>0?"":"The protocol declares no state.":"Re-executing the run\u2026"}
function mi({store:e,cursor:t,overlay:n,metric:r,smooth:o,offered:i,states:s}){let{state:a}=e,{run:l,recording:c,recordings:d,metrics:p}=a,m=oe(null),f=oe(null),
g=Zn(m),[b,h]=M(null),v=r.startsWith(V),y=s[c],_=v&&!(y instanceof Error)&&y?.norms.includes(r.slice(V.length)),x=n.revision+(v?JSON.stringify(s):""),w=_r(a,{...n,
revision:x},r),S=wr(a,n,w,o),E=Tr(S),A=b??rr(E),k=!Se(a,n),T=Pr(g,E,A,n.end,k),K=E.length+S.nonFinite.length===0,xe=w[c]?.non_finite[0],Be=`${l.name}-${r}`,Ve=(...Y)=>e.
set({metrics:p.flatMap(Ue=>Ue===r?Y:Ue)}),H=()=>C("curves",{recording:c,...Yt(r,n)}).then(Y=>Jt(kr(l,Y),"text/csv",`${Be}.csv`)).catch(t.onError),X=()=>f.current&&
Jt(Sr(f.current),"image/svg+xml",`${Be}.svg`),Z=(Y,Ue,Eo)=>u("button",{type:"button",class:"plain",title:Ue,onClick:Eo,children:Y});return u("section",{class:"c\
hart","aria-label":r,children:[u("div",{class:"chart-toolbar",children:[u("select",{"aria-label":"Metric",value:r,onChange:Y=>Ve(Y.currentTarget.value),children:[
...new Set([...i,r])].filter(Y=>Y===r||!p.includes(Y)).map(Y=>u("option",{value:Y,children:$r(Y)}))}),_&&u("span",{class:"muted",children:"norm"}),xe&&u("button",
{type:"button",class:"link error",title:`Go to the first NaN or infinity, at ${P(xe[0])}`,onClick:()=>void t.go(`goto ${xe[2]}`),children:"\u25B2 NaN or inf"}),
u("span",{class:"space"}),u("button",{type:"button",class:"plain",title:"Logarithmic y axis","aria-pressed":A,onClick:()=>h(!A),children:"log"}),Z("CSV","Export\
 the data",H),Z("SVG","Export the chart",X),Z("\xD7","Remove the chart",()=>Ve())]}),u("div",{class:"plot",ref:m,children:[!K&&k&&u(Mr,{series:S,overlay:n}),K&&
c in w&&u("p",{children:v&&pi(y)||"No data for this metric."}),!K&&g.width>0&&u(F,{children:[u(Er,{frame:T,series:S,svg:f,branches:vr(d,n),title:`${J(r)}, ${l.name}`}),
u(Rr,{store:e,cursor:t,frame:T,lines:S.lines})]})]})]})}var Mt=class{constructor(t){this.store=t;this.#e=new B("moment",(n,r)=>{let{playing:o,event:i,time:s}=this.store.state,a="time"in r;this.store.set({moment:n}),a&&
(o||s===r.time)?this.store.set({event:n.event??this.start}):!a&&i!==(n.event??this.start)&&this.refresh()},this.onError),t.subscribe(n=>{n.has("colorMetric")&&this.
refresh()})}#e;#n=!1;#t=Promise.resolve();get start(){return this.store.state.run.first-1}onError=t=>{this.store.set({error:t instanceof Error?t.message:String(
t),playing:!1})};refresh(){let{recording:t,event:n,colorMetric:r}=this.store.state;this.#e.request({recording:t,event:n>=this.store.state.run.first?n:-1,metric:r})}scrub(t){
let{recording:n,run:r,colorMetric:o}=this.store.state,i=Math.round(Math.min(Math.max(t,0),r.end));this.store.set({time:i,following:!1}),this.#e.request({recording:n,
time:i,metric:o})}follow(t){let{recording:n,colorMetric:r}=this.store.state;this.store.set({time:t}),this.#e.request({recording:n,time:Math.floor(t),metric:r})}async visit(t){
await this.command(t<=this.start?"goto start":`goto ${t}`)}command(t){let n=this.#t.then(()=>this.#i(t));return this.#t=n.then(()=>{},()=>{}),n}async#i(t){let{recording:n,
event:r,run:o}=this.store.state;this.#n=!0;try{let i=await C("command",{recording:n,event:r,line:t}),s=i.answer.event;return(i.position!==r||s?.sequence===r)&&this.#r(
i,o),i}finally{this.#n=!1}}async go(t){if(!this.#n)try{let n=await this.command(t);n.answer.note?this.store.set({error:n.answer.note}):this.store.set({error:""})}catch(n){
this.onError(n)}}#r(t,n){let r=t.answer.event?.time??0;this.store.set({event:t.position,time:r,playing:!1,following:!1}),this.show(t.position<n.first?0:r),this.
refresh()}show(t){let[n,r]=this.store.state.window;if(t>=n&&t<=r)return;let o=r-n;this.window([t-o/4,t+o*3/4])}window([t,n]){let{end:r}=this.store.state.run,o=r/
50,i=Math.min(Math.max(n-t,1e3),r+2*o),s=Math.min(Math.max(t,-o),r+o-i);this.store.set({window:[Math.floor(s),Math.ceil(s+i)]})}zoom(t,n=this.store.state.time){
let[r,o]=this.store.state.window;this.window([n-(n-r)*t,n+(o-n)*t])}async why(t=this.store.state.event){let{recording:n,run:r}=this.store.state;if(t===null||t<r.
first)return this.store.set({chain:[]});try{let o=await C("command",{recording:n,event:t,line:`why ${t} ${Ct}`}),i=o.answer.chain.map(s=>s.sequence);this.store.
set({chain:i}),de.set(t,o.answer.chain)}catch(o){this.onError(o)}}},Ct=200,de=new Map;function Lr({store:e,cursor:t}){let{recording:n,event:r,run:o,playing:i,chain:s,capabilities:a,pinned:l}=L(e,"recording","event","run","playing","chain","revisi\
on","pinned"),{result:c,error:d}=pt(n,r,i||o.events===0?"":"where");if(o.events===0)return u("section",{children:u("p",{class:"muted",children:o.state===2?`This\
 recording contains only metrics (recording.level = "${o.level}").`:"No events yet. Events of a multi-process run appear when it finishes."})});if(i)return u(fi,
{store:e});let p=c?.answer.event;if(r<o.first||c&&!p)return u("section",{children:[u("h2",{children:"Start"}),u("p",{class:"muted",children:["Press ",u("kbd",{children:"\
space"})," to play or ",u("kbd",{children:"\u2192"})," to step to the first event. Press ",u("kbd",{children:"/"})," to search."]}),o.ended?.text&&u("p",{class:"\
note outcome",children:o.ended.text})]});if(d)return u("p",{class:"error",children:d});if(!p)return null;let m=c?.answer.notes??[],f=s.at(-1)===r,g=l?.recording===
n&&l.event===r;return u("section",{"aria-live":"polite",children:[u("h2",{children:ft(gt(o,p))}),u("p",{class:"muted",children:["event ",p.sequence," of ",o.events,
" \xB7 ",P(p.time)]}),u(hi,{event:p}),a.exact&&u(gi,{recording:n,event:p}),m.map(b=>u("p",{class:"note",children:b.text})),u("button",{type:"button",class:f?"on":
"","aria-pressed":f,onClick:()=>void t.why(f?null:r),children:["Causes ",u("kbd",{children:"w"})]})," ",a.fork&&u("button",{type:"button",onClick:()=>e.set({forking:!0}),
children:["Fork ",u("kbd",{children:"f"})]})," ",u("button",{type:"button","aria-pressed":g,title:"Pin this event as a baseline for comparisons (p)",onClick:()=>Zt(
e),children:"Pin"}),s.length>0&&u(bi,{store:e,cursor:t})]})}function Zt(e){let{pinned:t,recording:n,event:r}=e.state,o=t?.recording===n&&t.event===r;e.set({pinned:o?
null:{recording:n,event:r}})}function fi({store:e}){let{moment:t,run:n}=L(e,"moment"),r=o=>t?.nodes.filter(i=>i[0]===o).length??0;return u("section",{children:[
u("h2",{children:P(t?.time??0,n.pace/10)}),u("p",{class:"muted",children:["event ",t?.event??0," of ",n.events]}),u("dl",{children:Fe.map(o=>[u("dt",{children:W[o]}),
u("dd",{children:r(o)})])})]})}function hi({event:e}){let t=e.source>=0&&e.source!==e.destination,n=[["latency",t&&e.sent!==null?P(e.time-e.sent):null],["comput\
e time",!t&&e.kind==="gradient_ready"&&e.sent!==null?P(e.time-e.sent):null],["size",t&&e.bytes>0?ke(e.bytes):null],["staleness",e.staleness===null?null:String(e.
staleness)],["loss",e.loss===null?null:z(e.loss)],["gradient norm",e.norm===null?null:z(e.norm)],["local step",String(e.node_step)]];return u("dl",{children:n.map(
([r,o])=>o!==null&&[u("dt",{children:r}),u("dd",{children:o})])})}function gi({recording:e,event:t}){let[n,r]=M(!1),o=t.source>=0&&t.source!==t.destination,i=n&&
o?"show message":"",{result:s,error:a}=pt(e,t.sequence,i);if(!o)return null;let l=s?.position===t.sequence,c=l?s.answer.fields:[],d=p=>p.description??(p.shape!==
"[]"?`${p.shape}, norm ${z(p.norm)}`:Number.isInteger(p.mean)?p.mean:z(p.mean));return u("details",{open:n,onToggle:p=>r(p.currentTarget.open),children:[u("summ\
ary",{children:"Fields"}),c.length===0&&u("p",{class:"muted",children:a||(l?"None.":"Re-executing\u2026")}),u("dl",{children:c.map(p=>[u("dt",{children:p.name}),
u("dd",{children:d(p)})])})]})}function bi({store:e,cursor:t}){let{chain:n,event:r}=e.state,o=de.get(n.at(-1))??[],i=new Map;for(let s of[...o].reverse()){let l=`${s.
source>=0&&s.source!==s.destination?`${s.source} \u2192 ${s.destination}`:s.destination} ${J(s.kind)}`,c=i.get(l)??{latest:s,count:0};++c.count,i.set(l,c)}return u(
"ol",{class:"chain","aria-label":"causes, latest first",children:[[...i].map(([s,{latest:a,count:l}])=>u("li",{children:u("button",{type:"button",class:"row","a\
ria-current":a.sequence===r,onClick:()=>void t.go(`goto ${a.sequence}`),children:[u("span",{class:"time",children:P(a.time)}),u("span",{children:[s,l>1&&u("span",
{class:"muted",children:[" \xD7 ",l]})]})]})})),o.length===Ct&&u("li",{class:"muted",children:["among the latest ",Ct," causes"]})]})}var vi={ns:1e-6,us:.001,ms:1,s:1e3,min:6e4,h:36e5};function Ar(e){let[,t,n=""]=/^(.*?) *([a-z]+)$/.exec(String(e))??[];return Number(t)*(vi[n]??Number.NaN)}var tn=e=>Number(
e.toPrecision(12));function en(e,t,n,r,o){return n||t.trace?{name:`${o} ms latency ${r}`,setting:`${e}.latency=${o}ms
${e}.trace=""`}:{name:`${o} ms more latency ${r}`,setting:`${e}.latency=${tn(Ar(t.latency)+o)}ms`}}function yi({run:e},{link:t={},edge:n=[]},r){let o=e.clock===
"real",i=o?[]:n,s=(g,b)=>[b("link",t),...i.filter(h=>g.some(v=>v in h)).map(h=>b(`edge.${h.from}-${h.to}`,{...t,...h}))].join(`
`),a=[{name:"20% more message loss",setting:s(["message_loss"],(g,{message_loss:b})=>{let h=Math.min(1,tn(Number(b)+.2));return`${g}.message_loss=${h}`})},{name:en(
"link",t,o,"on all links",20).name,setting:s(["latency","trace"],(g,b)=>en(g,b,o,"",20).setting)}],l=e.edges.find(([g])=>g===r)?.slice(0,2);if(!l)return a;let[c,
d]=l.map(g=>e.nodes[g]?.id),p=i.find(g=>g.from===c&&g.to===d)??i.find(g=>g.from===d&&g.to===c&&g.bidirectional!==!1),[m,f]=[`edge.${c}-${d}`,`from node ${c} to ${d}`];
return[...a,en(m,{...t,...p},o,f,50)]}function xi({run:e},{compute:t={},node:n=[]},r){let o=e.nodes[r]?.id,i=c=>({name:`${O(e,r)} is four times slower`,setting:`\
node.${o}.slowdown=${tn(4*c)}`});if(e.clock==="real")return[i(1)];let s=c=>Number(c?.slowdown??t.slowdown),[a]=n.filter(c=>s(c)>s()).sort((c,d)=>s(d)-s(c)),l=[i(
s(n.find(c=>c.id===o)))];if(a){let c=e.nodes.findIndex(d=>d.id===a.id);l.unshift({name:`${O(e,c)} is no longer slow`,setting:`node.${a.id}.slowdown=${s()}`})}return l}
var _i={node:"-1",nodes:"[]",link:"[]",duration:'"0s"',rate:'""',attack:'"sign_flip"',scale:"1"};function wi({run:e,time:t,moment:n},{fault:r=[]},o){let i=t/1e6,
s=p=>Ar(p.at??"0s")<=i,a=p=>p.rate||p.kind==="join"||p.kind==="partition"&&s(p);if(r.some(a)||n?.nodes[o]?.[0]===3)return[];let l=r.filter(p=>!s(p)||p.kind==="b\
yzantine").map(p=>Object.entries(p).filter(([m,f])=>JSON.stringify(f)!==_i[m]).map(([m,f])=>`${m}=${JSON.stringify(f)}`).join(", ")),c=`node=${e.nodes[o]?.id}, \
at="${Math.ceil(i)+1}ms"`,d=[...l,c].map(p=>`{${p}}`);return[{name:`${O(e,o)} crashes`,setting:`fault=[${d.join(", ")}]`}]}function Fr(e,t){let n=e.node??0,r=e.
run.nodes[n]?.role,o=r==="server"||r==="site"?0:n,i=Number(t.optimizer?.lr);return[...xi(e,t,o),...yi(e,t,n),...wi(e,t,n),...i>0?[{name:"twice the learning rate",
setting:`optimizer.lr=${2*i}`}]:[]]}function Ir({store:e,open:t}){let{forking:n}=L(e,"forking"),[r,o]=M(""),[i,s]=M(""),[a,l]=M(!1),[c,d]=M(null),{recording:p,event:m,time:f}=e.state;if($(()=>{d(null),
n&&C("scenario",{recording:p,event:m}).then(d).catch(h=>s(h.message))},[n]),!n)return null;let g=()=>e.set({forking:!1}),b=async()=>{let h=r.split(`
`).map(v=>v.trim()).filter(Boolean);l(!0),s("");try{let y=await C("fork",{recording:p,event:m,settings:h});g(),o(""),await t(y.recording,m)}catch(v){s(v.message)}
l(!1)};return u(le,{label:"Fork",close:g,children:[u("h2",{children:"Fork this run"}),u("p",{children:["Start a new run from event ",m,", at ",P(f),", with thes\
e scenario overrides:"]}),u("textarea",{"aria-label":"Overrides, one per line",rows:4,autofocus:!0,spellcheck:!1,placeholder:"link.message_loss=0.2",value:r,onInput:h=>o(
h.currentTarget.value)}),u("p",{class:"presets",children:(c?Fr(e.state,c):[]).map(({name:h,setting:v})=>u("button",{type:"button",class:"link",title:v,onClick:()=>o(
r?`${r}
${v}`:v),children:h}))}),i&&u("p",{class:"error",children:i}),u("button",{type:"button",class:"play",disabled:a||!r.trim(),onClick:()=>void b(),children:a?"Star\
ting\u2026":"Run"})," ",u("button",{type:"button",onClick:g,children:"Cancel"})]})}var be=class{canvas=document.createElement("canvas");width=0;height=0;#e;constructor(t,n){t.append(this.canvas),this.#e=this.canvas.getContext("2d"),new ResizeObserver(
()=>{this.width=t.clientWidth,this.height=t.clientHeight,n()}).observe(t),we(n)}clear(){let t=devicePixelRatio,n=Math.round(this.width*t),r=Math.round(this.height*
t);return(this.canvas.width!==n||this.canvas.height!==r)&&(this.canvas.width=n,this.canvas.height=r),this.#e.setTransform(t,0,0,t,0,0),this.#e.clearRect(0,0,this.
width,this.height),this.#e}};function ki(e){let t=+this._x.call(null,e),n=+this._y.call(null,e);return zr(this.cover(t,n),t,n,e)}function zr(e,t,n,r){if(isNaN(t)||isNaN(n))return e;var o,i=e.
_root,s={data:r},a=e._x0,l=e._y0,c=e._x1,d=e._y1,p,m,f,g,b,h,v,y;if(!i)return e._root=s,e;for(;i.length;)if((b=t>=(p=(a+c)/2))?a=p:c=p,(h=n>=(m=(l+d)/2))?l=m:d=
m,o=i,!(i=i[v=h<<1|b]))return o[v]=s,e;if(f=+e._x.call(null,i.data),g=+e._y.call(null,i.data),t===f&&n===g)return s.next=i,o?o[v]=s:e._root=s,e;do o=o?o[v]=new Array(
4):e._root=new Array(4),(b=t>=(p=(a+c)/2))?a=p:c=p,(h=n>=(m=(l+d)/2))?l=m:d=m;while((v=h<<1|b)===(y=(g>=m)<<1|f>=p));return o[y]=i,o[v]=s,e}function Si(e){Array.
isArray(e)||(e=Array.from(e));let t=e.length,n=new Float64Array(t),r=new Float64Array(t),o=1/0,i=o,s=-o,a=s;for(let l=0,c,d,p;l<t;++l){if(isNaN(d=+this._x.call(
null,c=e[l]))||isNaN(p=+this._y.call(null,c))){n[l]=NaN;continue}n[l]=d,r[l]=p,d<o&&(o=d),d>s&&(s=d),p<i&&(i=p),p>a&&(a=p)}if(o>s||i>a)return this;this.cover(o,
i).cover(s,a);for(let l=0;l<t;++l)zr(this,n[l],r[l],e[l]);return this}function Mi(e,t){if(isNaN(e=+e)||isNaN(t=+t))return this;var n=this._x0,r=this._y0,o=this.
_x1,i=this._y1;if(isNaN(n))o=(n=Math.floor(e))+1,i=(r=Math.floor(t))+1;else{for(var s=o-n||1,a=this._root,l,c;n>e||e>=o||r>t||t>=i;)switch(c=(t<r)<<1|e<n,l=new Array(
4),l[c]=a,a=l,s*=2,c){case 0:o=n+s,i=r+s;break;case 1:n=o-s,i=r+s;break;case 2:o=n+s,r=i-s;break;case 3:n=o-s,r=i-s;break}this._root&&this._root.length&&(this._root=
a)}return this._x0=n,this._y0=r,this._x1=o,this._y1=i,this}function Ci(){var e=[];return this.visit(function(t){if(!t.length)do e.push(t.data);while(t=t.next)}),
e}function Ti(e){return arguments.length?this.cover(+e[0][0],+e[0][1]).cover(+e[1][0],+e[1][1]):isNaN(this._x0)?void 0:[[this._x0,this._y0],[this._x1,this._y1]]}
function U(e,t,n,r,o){this.node=e,this.x0=t,this.y0=n,this.x1=r,this.y1=o}function Pi(e,t,n){var r,o=this._x0,i=this._y0,s,a,l,c,d=this._x1,p=this._y1,m=[],f=this.
_root,g,b;for(f&&m.push(new U(f,o,i,d,p)),n==null?n=1/0:(o=e-n,i=t-n,d=e+n,p=t+n,n*=n);g=m.pop();)if(!(!(f=g.node)||(s=g.x0)>d||(a=g.y0)>p||(l=g.x1)<o||(c=g.y1)<
i))if(f.length){var h=(s+l)/2,v=(a+c)/2;m.push(new U(f[3],h,v,l,c),new U(f[2],s,v,h,c),new U(f[1],h,a,l,v),new U(f[0],s,a,h,v)),(b=(t>=v)<<1|e>=h)&&(g=m[m.length-
1],m[m.length-1]=m[m.length-1-b],m[m.length-1-b]=g)}else{var y=e-+this._x.call(null,f.data),_=t-+this._y.call(null,f.data),x=y*y+_*_;if(x<n){var w=Math.sqrt(n=x);
o=e-w,i=t-w,d=e+w,p=t+w,r=f.data}}return r}function Ei(e){if(isNaN(d=+this._x.call(null,e))||isNaN(p=+this._y.call(null,e)))return this;var t,n=this._root,r,o,i,
s=this._x0,a=this._y0,l=this._x1,c=this._y1,d,p,m,f,g,b,h,v;if(!n)return this;if(n.length)for(;;){if((g=d>=(m=(s+l)/2))?s=m:l=m,(b=p>=(f=(a+c)/2))?a=f:c=f,t=n,!(n=
n[h=b<<1|g]))return this;if(!n.length)break;(t[h+1&3]||t[h+2&3]||t[h+3&3])&&(r=t,v=h)}for(;n.data!==e;)if(o=n,!(n=n.next))return this;return(i=n.next)&&delete n.
next,o?(i?o.next=i:delete o.next,this):t?(i?t[h]=i:delete t[h],(n=t[0]||t[1]||t[2]||t[3])&&n===(t[3]||t[2]||t[1]||t[0])&&!n.length&&(r?r[v]=n:this._root=n),this):
(this._root=i,this)}function Ri(e){for(var t=0,n=e.length;t<n;++t)this.remove(e[t]);return this}function $i(){return this._root}function Ni(){var e=0;return this.
visit(function(t){if(!t.length)do++e;while(t=t.next)}),e}function Li(e){var t=[],n,r=this._root,o,i,s,a,l;for(r&&t.push(new U(r,this._x0,this._y0,this._x1,this.
_y1));n=t.pop();)if(!e(r=n.node,i=n.x0,s=n.y0,a=n.x1,l=n.y1)&&r.length){var c=(i+a)/2,d=(s+l)/2;(o=r[3])&&t.push(new U(o,c,d,a,l)),(o=r[2])&&t.push(new U(o,i,d,
c,l)),(o=r[1])&&t.push(new U(o,c,s,a,d)),(o=r[0])&&t.push(new U(o,i,s,c,d))}return this}function Ai(e){var t=[],n=[],r;for(this._root&&t.push(new U(this._root,this.
_x0,this._y0,this._x1,this._y1));r=t.pop();){var o=r.node;if(o.length){var i,s=r.x0,a=r.y0,l=r.x1,c=r.y1,d=(s+l)/2,p=(a+c)/2;(i=o[0])&&t.push(new U(i,s,a,d,p)),
(i=o[1])&&t.push(new U(i,d,a,l,p)),(i=o[2])&&t.push(new U(i,s,p,d,c)),(i=o[3])&&t.push(new U(i,d,p,l,c))}n.push(r)}for(;r=n.pop();)e(r.node,r.x0,r.y0,r.x1,r.y1);
return this}function Fi(e){return e[0]}function Ii(e){return arguments.length?(this._x=e,this):this._x}function Di(e){return e[1]}function zi(e){return arguments.
length?(this._y=e,this):this._y}function nn(e,t,n){var r=new rn(t??Fi,n??Di,NaN,NaN,NaN,NaN);return e==null?r:r.addAll(e)}function rn(e,t,n,r,o,i){this._x=e,this.
_y=t,this._x0=n,this._y0=r,this._x1=o,this._y1=i,this._root=void 0}function Dr(e){for(var t={data:e.data},n=t;e=e.next;)n=n.next={data:e.data};return t}var q=nn.
prototype=rn.prototype;q.copy=function(){var e=new rn(this._x,this._y,this._x0,this._y0,this._x1,this._y1),t=this._root,n,r;if(!t)return e;if(!t.length)return e.
_root=Dr(t),e;for(n=[{source:t,target:e._root=new Array(4)}];t=n.pop();)for(var o=0;o<4;++o)(r=t.source[o])&&(r.length?n.push({source:r,target:t.target[o]=new Array(
4)}):t.target[o]=Dr(r));return e};q.add=ki;q.addAll=Si;q.cover=Mi;q.data=Ci;q.extent=Ti;q.find=Pi;q.remove=Ei;q.removeAll=Ri;q.root=$i;q.size=Ni;q.visit=Li;q.visitAfter=
Ai;q.x=Ii;q.y=zi;var Oi={value:()=>{}};function on(){for(var e=0,t=arguments.length,n={},r;e<t;++e){if(!(r=arguments[e]+"")||r in n||/[\s.]/.test(r))throw new Error("illegal typ\
e: "+r);n[r]=[]}return new Tt(n)}function Tt(e){this._=e}function Hi(e,t){return e.trim().split(/^|\s+/).map(function(n){var r="",o=n.indexOf(".");if(o>=0&&(r=n.
slice(o+1),n=n.slice(0,o)),n&&!t.hasOwnProperty(n))throw new Error("unknown type: "+n);return{type:n,name:r}})}Tt.prototype=on.prototype={constructor:Tt,on:function(e,t){
var n=this._,r=Hi(e+"",n),o,i=-1,s=r.length;if(arguments.length<2){for(;++i<s;)if((o=(e=r[i]).type)&&(o=Wi(n[o],e.name)))return o;return}if(t!=null&&typeof t!="\
function")throw new Error("invalid callback: "+t);for(;++i<s;)if(o=(e=r[i]).type)n[o]=Or(n[o],e.name,t);else if(t==null)for(o in n)n[o]=Or(n[o],e.name,null);return this},
copy:function(){var e={},t=this._;for(var n in t)e[n]=t[n].slice();return new Tt(e)},call:function(e,t){if((o=arguments.length-2)>0)for(var n=new Array(o),r=0,o,
i;r<o;++r)n[r]=arguments[r+2];if(!this._.hasOwnProperty(e))throw new Error("unknown type: "+e);for(i=this._[e],r=0,o=i.length;r<o;++r)i[r].value.apply(t,n)},apply:function(e,t,n){
if(!this._.hasOwnProperty(e))throw new Error("unknown type: "+e);for(var r=this._[e],o=0,i=r.length;o<i;++o)r[o].value.apply(t,n)}};function Wi(e,t){for(var n=0,
r=e.length,o;n<r;++n)if((o=e[n]).name===t)return o.value}function Or(e,t,n){for(var r=0,o=e.length;r<o;++r)if(e[r].name===t){e[r]=Oi,e=e.slice(0,r).concat(e.slice(
r+1));break}return n!=null&&e.push({name:t,value:n}),e}var Me=0,He=0,Oe=0,Wr=1e3,Pt,We,Et=0,ve=0,Rt=0,je=typeof performance=="object"&&performance.now?performance:Date,jr=typeof window=="object"&&window.requestAnimationFrame?
window.requestAnimationFrame.bind(window):function(e){setTimeout(e,17)};function Br(){return ve||(jr(ji),ve=je.now()+Rt)}function ji(){ve=0}function sn(){this._call=
this._time=this._next=null}sn.prototype=ln.prototype={constructor:sn,restart:function(e,t,n){if(typeof e!="function")throw new TypeError("callback is not a func\
tion");n=(n==null?Br():+n)+(t==null?0:+t),!this._next&&We!==this&&(We?We._next=this:Pt=this,We=this),this._call=e,this._time=n,an()},stop:function(){this._call&&
(this._call=null,this._time=1/0,an())}};function ln(e,t,n){var r=new sn;return r.restart(e,t,n),r}function Bi(){Br(),++Me;for(var e=Pt,t;e;)(t=ve-e._time)>=0&&e.
_call.call(void 0,t),e=e._next;--Me}function Hr(){ve=(Et=je.now())+Rt,Me=He=0;try{Bi()}finally{Me=0,Ui(),ve=0}}function Vi(){var e=je.now(),t=e-Et;t>Wr&&(Rt-=t,
Et=e)}function Ui(){for(var e,t=Pt,n,r=1/0;t;)t._call?(r>t._time&&(r=t._time),e=t,t=t._next):(n=t._next,t._next=null,t=e?e._next=n:Pt=n);We=e,an(r)}function an(e){
if(!Me){He&&(He=clearTimeout(He));var t=e-ve;t>24?(e<1/0&&(He=setTimeout(Hr,Math.ceil(e-je.now()-Rt)+1)),Oe&&(Oe=clearInterval(Oe))):(Oe||(Et=je.now(),Oe=setInterval(
Vi,Wr)),Me=1,jr(Hr))}}function qr(e,t){var n,r=1;e==null&&(e=0),t==null&&(t=0);function o(){var i,s=n.length,a,l=0,c=0;for(i=0;i<s;++i)a=n[i],l+=a.x,c+=a.y;for(l=(l/s-e)*r,c=(c/s-t)*
r,i=0;i<s;++i)a=n[i],a.x-=l,a.y-=c}return o.initialize=function(i){n=i},o.x=function(i){return arguments.length?(e=+i,o):e},o.y=function(i){return arguments.length?
(t=+i,o):t},o.strength=function(i){return arguments.length?(r=+i,o):r},o}function Q(e){return function(){return e}}function Ce(e){return(e()-.5)*1e-6}function qi(e){return e.index}function Vr(e,t){var n=e.get(t);if(!n)throw new Error("node not found: "+t);return n}function Gr(e){var t=qi,n=p,r,o=Q(30),i,s,a,l,
c,d=1;e==null&&(e=[]);function p(h){return 1/Math.min(a[h.source.index],a[h.target.index])}function m(h){for(var v=0,y=e.length;v<d;++v)for(var _=0,x,w,S,E,A,k,
T;_<y;++_)x=e[_],w=x.source,S=x.target,E=S.x+S.vx-w.x-w.vx||Ce(c),A=S.y+S.vy-w.y-w.vy||Ce(c),k=Math.sqrt(E*E+A*A),k=(k-i[_])/k*h*r[_],E*=k,A*=k,S.vx-=E*(T=l[_]),
S.vy-=A*T,w.vx+=E*(T=1-T),w.vy+=A*T}function f(){if(s){var h,v=s.length,y=e.length,_=new Map(s.map((w,S)=>[t(w,S,s),w])),x;for(h=0,a=new Array(v);h<y;++h)x=e[h],
x.index=h,typeof x.source!="object"&&(x.source=Vr(_,x.source)),typeof x.target!="object"&&(x.target=Vr(_,x.target)),a[x.source.index]=(a[x.source.index]||0)+1,a[x.
target.index]=(a[x.target.index]||0)+1;for(h=0,l=new Array(y);h<y;++h)x=e[h],l[h]=a[x.source.index]/(a[x.source.index]+a[x.target.index]);r=new Array(y),g(),i=new Array(
y),b()}}function g(){if(s)for(var h=0,v=e.length;h<v;++h)r[h]=+n(e[h],h,e)}function b(){if(s)for(var h=0,v=e.length;h<v;++h)i[h]=+o(e[h],h,e)}return m.initialize=
function(h,v){s=h,c=v,f()},m.links=function(h){return arguments.length?(e=h,f(),m):e},m.id=function(h){return arguments.length?(t=h,m):t},m.iterations=function(h){
return arguments.length?(d=+h,m):d},m.strength=function(h){return arguments.length?(n=typeof h=="function"?h:Q(+h),g(),m):n},m.distance=function(h){return arguments.
length?(o=typeof h=="function"?h:Q(+h),b(),m):o},m}var Gi=1664525,Ki=1013904223,Ur=4294967296;function Xi(){let e=1;return()=>(e=(Gi*e+Ki)%Ur)/Ur}function Yi(e){
return e.x}function Ji(e){return e.y}var Qi=10,Zi=Math.PI*(3-Math.sqrt(5));function Kr(e){var t,n=1,r=.001,o=1-Math.pow(r,1/300),i=0,s=.6,a=new Map,l=ln(p),c=on(
"tick","end"),d=Xi();e==null&&(e=[]);function p(){m(),c.call("tick",t),n<r&&(l.stop(),c.call("end",t))}function m(b){var h,v=e.length,y;b===void 0&&(b=1);for(var _=0;_<
b;++_)for(n+=(i-n)*o,a.forEach(function(x){x(n)}),h=0;h<v;++h)y=e[h],y.fx==null?y.x+=y.vx*=s:(y.x=y.fx,y.vx=0),y.fy==null?y.y+=y.vy*=s:(y.y=y.fy,y.vy=0);return t}
function f(){for(var b=0,h=e.length,v;b<h;++b){if(v=e[b],v.index=b,v.fx!=null&&(v.x=v.fx),v.fy!=null&&(v.y=v.fy),isNaN(v.x)||isNaN(v.y)){var y=Qi*Math.sqrt(.5+b),
_=b*Zi;v.x=y*Math.cos(_),v.y=y*Math.sin(_)}(isNaN(v.vx)||isNaN(v.vy))&&(v.vx=v.vy=0)}}function g(b){return b.initialize&&b.initialize(e,d),b}return f(),t={tick:m,
restart:function(){return l.restart(p),t},stop:function(){return l.stop(),t},nodes:function(b){return arguments.length?(e=b,f(),a.forEach(g),t):e},alpha:function(b){
return arguments.length?(n=+b,t):n},alphaMin:function(b){return arguments.length?(r=+b,t):r},alphaDecay:function(b){return arguments.length?(o=+b,t):+o},alphaTarget:function(b){
return arguments.length?(i=+b,t):i},velocityDecay:function(b){return arguments.length?(s=1-b,t):1-s},randomSource:function(b){return arguments.length?(d=b,a.forEach(
g),t):d},force:function(b,h){return arguments.length>1?(h==null?a.delete(b):a.set(b,g(h)),t):a.get(b)},find:function(b,h,v){var y=0,_=e.length,x,w,S,E,A;for(v==
null?v=1/0:v*=v,y=0;y<_;++y)E=e[y],x=b-E.x,w=h-E.y,S=x*x+w*w,S<v&&(A=E,v=S);return A},on:function(b,h){return arguments.length>1?(c.on(b,h),t):c.on(b)}}}function Xr(){
var e,t,n,r,o=Q(-30),i,s=1,a=1/0,l=.81;function c(f){var g,b=e.length,h=nn(e,Yi,Ji).visitAfter(p);for(r=f,g=0;g<b;++g)t=e[g],h.visit(m)}function d(){if(e){var f,
g=e.length,b;for(i=new Array(g),f=0;f<g;++f)b=e[f],i[b.index]=+o(b,f,e)}}function p(f){var g=0,b,h,v=0,y,_,x;if(f.length){for(y=_=x=0;x<4;++x)(b=f[x])&&(h=Math.
abs(b.value))&&(g+=b.value,v+=h,y+=h*b.x,_+=h*b.y);f.x=y/v,f.y=_/v}else{b=f,b.x=b.data.x,b.y=b.data.y;do g+=i[b.data.index];while(b=b.next)}f.value=g}function m(f,g,b,h){
if(!f.value)return!0;var v=f.x-t.x,y=f.y-t.y,_=h-g,x=v*v+y*y;if(_*_/l<x)return x<a&&(v===0&&(v=Ce(n),x+=v*v),y===0&&(y=Ce(n),x+=y*y),x<s&&(x=Math.sqrt(s*x)),t.vx+=
v*f.value*r/x,t.vy+=y*f.value*r/x),!0;if(f.length||x>=a)return;(f.data!==t||f.next)&&(v===0&&(v=Ce(n),x+=v*v),y===0&&(y=Ce(n),x+=y*y),x<s&&(x=Math.sqrt(s*x)));do
f.data!==t&&(_=i[f.data.index]*r/x,t.vx+=v*_,t.vy+=y*_);while(f=f.next)}return c.initialize=function(f,g){e=f,n=g,d()},c.strength=function(f){return arguments.length?
(o=typeof f=="function"?f:Q(+f),d(),c):o},c.distanceMin=function(f){return arguments.length?(s=f*f,c):Math.sqrt(s)},c.distanceMax=function(f){return arguments.length?
(a=f*f,c):Math.sqrt(a)},c.theta=function(f){return arguments.length?(l=f*f,c):Math.sqrt(l)},c}function Yr(e){var t=Q(.1),n,r,o;typeof e!="function"&&(e=Q(e==null?0:+e));function i(a){for(var l=0,c=n.length,d;l<c;++l)d=n[l],d.vx+=(o[l]-d.x)*r[l]*a}function s(){
if(n){var a,l=n.length;for(r=new Array(l),o=new Array(l),a=0;a<l;++a)r[a]=isNaN(o[a]=+e(n[a],a,n))?0:+t(n[a],a,n)}}return i.initialize=function(a){n=a,s()},i.strength=
function(a){return arguments.length?(t=typeof a=="function"?a:Q(+a),s(),i):t},i.x=function(a){return arguments.length?(e=typeof a=="function"?a:Q(+a),s(),i):e},
i}function Jr(e){var t=Q(.1),n,r,o;typeof e!="function"&&(e=Q(e==null?0:+e));function i(a){for(var l=0,c=n.length,d;l<c;++l)d=n[l],d.vy+=(o[l]-d.y)*r[l]*a}function s(){
if(n){var a,l=n.length;for(r=new Array(l),o=new Array(l),a=0;a<l;++a)r[a]=isNaN(o[a]=+e(n[a],a,n))?0:+t(n[a],a,n)}}return i.initialize=function(a){n=a,s()},i.strength=
function(a){return arguments.length?(t=typeof a=="function"?a:Q(+a),s(),i):t},i.y=function(a){return arguments.length?(e=typeof a=="function"?a:Q(+a),s(),i):e},
i}function cn(e){return es(ns(e))}function es(e){let t=i=>{let s=i.reduce((l,c)=>Math.min(l,c),Number.POSITIVE_INFINITY),a=i.reduce((l,c)=>Math.max(l,c),Number.NEGATIVE_INFINITY);
return{middle:(s+a)/2,half:(a-s)/2}},n=t(e.map(i=>i.x)),r=t(e.map(i=>i.y)),o=Math.max(n.half,r.half)||1;return e.map(({x:i,y:s})=>({x:(i-n.middle)/o,y:(s-r.middle)/
o}))}function Te(e,t,n=1){let r=2*Math.PI*e/t;return{x:n*Math.sin(r),y:-n*Math.cos(r)}}function ts(e){let t=[];ce(e,"server").forEach((i,s,{length:a})=>{t[i]=Te(
s,a,a>1?.4:0)}),ce(e,"site").forEach((i,s,{length:a})=>{t[i]=Te(s+.5,a,.55)});let r=e.nodes.filter(i=>!ge(i)).length,o=0;for(let[i,s]of xt(e)){let a=o+(s.length-
1)/2;i>=0&&(t[i]=Te(a,r,.55));for(let l of s)t[l]=Te(o++,r)}return t}function ns(e){let t=e.nodes.length;if(t===1)return[{x:0,y:0}];if(e.nodes.some(ge))return ts(
e);let n=e.scenario.topology==="ring",r=e.edges.length>=t*(t-1);return n||r||t<6||e.edges.length===0?e.nodes.map((o,i)=>Te(i,t)):rs(e,e.nodes.map((o,i)=>Te(i,t)))}
function rs(e,t){let n=t.map(({x:i,y:s})=>({x:300*i,y:300*s})),r=e.edges.filter(([i,s])=>i<s).map(([i,s])=>({source:i,target:s})),o=Math.min(300,Math.max(60,Math.
round(6e4/n.length)));return Kr(n).force("edges",Gr(r).distance(40)).force("repulsion",Xr().strength(-120)).force("x",Yr().strength(.04)).force("y",Jr().strength(
.04)).force("center",qr()).stop().tick(o),n}var un=36,os=.16;function Qr(e,t,n){if(!t||e.nodes.length<=un)return{points:cn(e),groups:[],groupOf:[]};let r=e.nodes.some(ge)?is(e):ss(e),o=[];r.forEach((c,d)=>{
for(let p of c)o[p]=d});let i=new Map;for(let[c,d,...p]of e.edges){let[m,f]=[o[c],o[d]];m!==f&&i.set(`${m} ${f}`,[m,f,...p])}let s=cn({...e,nodes:r.map(([c=0])=>e.
nodes[c]),edges:[...i.values()]}),a=r.map((c,d)=>({...s[d],members:c,open:d===n||c.length===1})),l=[];for(let{members:c,open:d,x:p,y:m}of a)c.forEach((f,g)=>{let b=2*
Math.PI*g/c.length,h=d&&c.length>1?os:0,v=1-2*h;l[f]={x:v*p+h*Math.sin(b),y:v*m-h*Math.cos(b)}});return{points:l,groups:a,groupOf:o}}function is(e){let t=Math.ceil(
e.nodes.length/un),n=e.nodes.flatMap((r,o)=>ge(r)?[[o]]:[]);for(let r of xt(e).values())for(let o=0;o<r.length;o+=t)n.push(r.slice(o,o+t));return n}function ss(e){
let t=e.nodes.length,n=Math.ceil(t/un),r=e.nodes.map(()=>[]);for(let[s,a]of e.edges)r[s]?.push(a);let o=new Array(t).fill(-1),i=[];for(let s=0;s<t;++s){if(o[s]!==
-1)continue;let a=[s];o[s]=i.length;for(let d=0;d<a.length&&a.length<n;++d)for(let p of r[a[d]]??[])o[p]===-1&&a.length<n&&(o[p]=i.length,a.push(p));let l=r[s]?.
find(d=>o[d]!==-1&&o[d]!==i.length),c=l===void 0?void 0:i[o[l]];if(c&&a.length<n/3){for(let d of a)o[d]=o[l];c.push(...a)}else i.push(a)}return i}function Zr(e){
if(e.length>400)return 1;let t=2;return e.forEach((n,r)=>{for(let o of e.slice(r+1))t=Math.min(t,Math.hypot(n.x-o.x,n.y-o.y))}),t}var eo=7,mn=16,pn=14,as=12;function to(e,{x:t,y:n},r,o,i,s){let a=N(),l=Math.min(14,Math.max(9,Math.round(r*.75)));e.textAlign="center",e.textBaseline="middle",
e.font=`${r<10?400:600} ${l}px ${a.font}`;let c=2*r-2;s&&(e.strokeStyle=a.background,e.lineWidth=3,e.lineJoin="round",e.strokeText(o,t,n+.5,c)),e.fillStyle=i,e.
fillText(o,t,n+.5,c)}function fn(e,{x:t,y:n},r,o){let i=N();e.textAlign="center",e.textBaseline="middle",e.font=`11px ${i.font}`;let s=e.measureText(r).width+4;
e.fillStyle=i.background,e.fillRect(t-s/2,n-pn/2,s,pn),e.fillStyle=o,e.fillText(r,t,n)}function dn([e,t],n,r){let[o,i]=[(t.x-e.x)/2,(t.y-e.y)/2],[s,a]=[e.x+o-n.
x,e.y+i-n.y];return Math.abs(s)<=r.x+Math.abs(o)&&Math.abs(a)<=r.y+Math.abs(i)&&Math.abs(o*a-i*s)<=r.x*Math.abs(i)+r.y*Math.abs(o)}function no(e,t,n,r,o){let i={
x:o*ae/2,y:pn/2},s=p=>({x:i.x+p,y:i.y+p}),a=[],l=(p,m)=>Math.min(p.x,r.width-p.x)>=i.x&&Math.min(p.y,r.height-p.y)>=i.y&&!n.some(f=>dn(f,p,s(as)))&&!e.some(f=>f!==
m&&dn([f,f],p,s(t+4)))&&!a.some(f=>dn([f,f],p,{x:2*i.x,y:2*i.y})),c=s(t+6),d=[[0,c.y],[0,-c.y],[c.x,0],[-c.x,0],[c.x,c.y],[-c.x,c.y],[c.x,-c.y],[-c.x,-c.y],[0,c.
y+28]];return e.map(p=>{let m=d.map(([f,g])=>({x:p.x+f,y:p.y+g})).find(f=>l(f,p));return m&&a.push(m),m??null})}function $t(e,{x:t,y:n},r){e.beginPath(),e.arc(t,n,r,0,2*Math.PI)}function hn(e,t,n,r){let o=N();e.strokeStyle=r?o.accent:o.faint,e.lineWidth=2,$t(e,t,n+4),e.stroke()}
function ro(e,t,n,[r,,o],i){let s=N(),{x:a,y:l}=t,c=s.text;if(e.fillStyle=s.background,$t(e,t,n),e.fill(),i!==void 0)i!==null&&(e.fillStyle=Ie(i),e.fill(),c=i>.55?
"#111":"#fff");else if(r===1&&(e.globalAlpha=.25,e.fillStyle=ee(r),e.fill(),e.globalAlpha=1,o>=0)){let d=-Math.PI/2;e.beginPath(),e.moveTo(a,l),e.arc(a,l,n,d,d+
2*Math.PI*Math.min(o,1)),e.fill()}return e.strokeStyle=ee(r),e.lineWidth=n>8?2.5:1.5,$t(e,t,n),(i===void 0||n>8)&&e.stroke(),r===3&&(e.beginPath(),e.moveTo(a-n*
.7,l-n*.7),e.lineTo(a+n*.7,l+n*.7),e.stroke()),c}function oo(e,t,n,r,o){let i=N(),{x:s,y:a}=t;e.fillStyle=o==null?i.background:Ie(o),$t(e,t,n),e.fill();let l=-Math.
PI/2;e.lineWidth=Math.max(3,n*.3);for(let c of Fe){let d=r.filter(p=>p===c).length/r.length;d!==0&&(e.strokeStyle=ee(c),e.beginPath(),e.arc(s,a,n,l,l+2*Math.PI*
d),e.stroke(),l+=2*Math.PI*d)}n<8||(e.font=`600 ${Math.min(11,n)}px ${i.font}`,e.textAlign="center",e.textBaseline="middle",e.fillStyle=o!=null&&o<=.55?"#fff":i.
text,o!=null&&o>.55&&(e.fillStyle="#111"),e.fillText(String(r.length),s,a+.5))}var ls=450,cs=200,Nt=class{constructor(t,n,r,o){this.store=n;this.player=o;this.#e=new be(t,()=>this.#k());let i=this.#h=n.redraw(["run","event","time","moment",
"node","chain","colorMetric"],()=>this.#N());this.#n=new be(t,()=>this.#N()),this.#n.canvas.classList.add("front"),this.#b=new B("traffic",({events:s})=>{this.#p=
s,i()},r.onError),n.subscribe(s=>{s.has("grouped")&&(this.#i=null),["run","grouped","edges"].some(d=>s.has(d))&&this.#y();let{playing:a,event:l,following:c}=n.state;
a||!["event","playing","time","run"].some(d=>s.has(d))||(s.has("event")&&(this.#m={event:l,at:Jn.matches||c?0:performance.now()}),this.#g())}),we(()=>this.#k()),
this.#y(),this.#g(),this.#_()}#e;#n;#t={points:[],groups:[],groupOf:[]};#i=null;#r=0;#l=0;#s=[];#c=[];#p=[];#b;#m={event:-1,at:0};#a=null;#o=null;#v=[0,0];#h;#_(){
let{canvas:t}=this.#n;t.addEventListener("pointermove",n=>{this.#a=this.#C(n),t.style.cursor=this.#a===null?"":"pointer",this.#h()}),t.addEventListener("pointer\
leave",()=>{this.#a=null,this.#h()}),t.addEventListener("click",n=>{let r=this.#C(n),o=r===null?void 0:this.#u(r);if(o&&!o.open)this.#i=this.#t.groups.indexOf(o),
this.#y();else{let{node:i}=this.store.state;this.store.set({node:r===i?null:r})}})}#g(){let{recording:t,time:n}=this.store.state,r=Math.floor(n);this.#b.request(
{recording:t,from:r,to:r+1,limit:2e3})}#u(t){return this.#t.groups[this.#t.groupOf[t]??-1]}#y(){let{run:t,grouped:n,edges:r}=this.store.state;this.#t=Qr(t,n,this.#i);
let o=a=>{let l=this.#u(a);return l&&!l.open?l.members[0]:a},i=new Map;for(let[a,l,,c,d]of t.edges){let p=[o(a),o(l)].sort((f,g)=>f-g);if(p[0]===p[1])continue;let m=i.
get(p.join(" "))??0;i.set(p.join(" "),r==="bytes"?m+c:Math.max(m,d))}let s=1;for(let a of i.values())s=Math.max(s,a);this.#s=[...i].map(([a,l])=>{let[c=0,d=0]=a.
split(" ").map(Number),{points:p}=this.#t,m=.75+(r==="bytes"?1.5:3.5)*Math.sqrt(l/s);return{a:p[c],b:p[d],width:m}}),this.#k(),this.#h()}get#S(){return this.#r+
(this.#r<mn?16:26)}#d(t){let{width:n,height:r}=this.#e,o=Math.max(1,Math.min(n,r)/2-this.#S),i=Math.min(Math.max(1,(n/2-this.#S)/o),1.5);return{x:n/2+t.x*o*i,y:r/
2+t.y*o}}#w({x:t,y:n},r){let{width:o,height:i}=this.#e,s=Math.atan2(i/2-n,o/2-t);return{x:t+r*Math.cos(s),y:n+r*Math.sin(s)}}#f(t){return this.#d(this.#t.points[t]??
{x:0,y:0})}#x(t){let n=this.#u(t);return n&&(!n.open||n.members.length===1)?this.#l:this.#r}#P(){let{width:t,height:n}=this.#e,{groups:r,points:o}=this.#t,i=Math.
min(t,n)/2-26,s=l=>{let c=Math.sqrt(t*n/Math.max(l.length,1)),d=Math.min(24,c*.13,i*Zr(l)*.4);return Math.max(2.5,d)},a=r[this.#i??-1]?.members;this.#r=s(a?.map(
l=>o[l])??o),this.#l=s(r)}#M(){let{groups:t,points:n}=this.#t,[,r]=ne(this.store.state.run.nodes.map(o=>o.events));this.#c=this.#r<mn||t.length>0?[]:no(n.map(o=>this.#d(
o)),this.#r,this.#s.map(({a:o,b:i})=>[this.#d(o),this.#d(i)]),this.#e,`step ${r}`.length)}#C(t){let n=null,r=Number.POSITIVE_INFINITY;return this.#t.points.forEach(
(o,i)=>{let{x:s,y:a}=this.#f(i),l=Math.hypot(t.offsetX-s,t.offsetY-a);l<r&&l<Math.max(this.#x(i),8)+3&&([n,r]=[i,l])}),n}#k(){this.#P(),this.#M();let t=this.#e.
clear(),n=this.#s.length>cs;t.strokeStyle=N().edge,t.globalAlpha=n?Math.min(1,800/this.#s.length):1;for(let{a:r,b:o,width:i}of this.#s)t.lineWidth=n?.75:i,t.beginPath(),
this.#T(t,[this.#d(r),this.#d(o)]),t.stroke();t.globalAlpha=1}#N(){let{run:t,time:n,moment:r,node:o,event:i,playing:s}=this.store.state,a=r?.nodes.findIndex(p=>p[4]===
i)??-1;this.#o=s||a<0?null:a;let l=this.#n.clear();this.#F(l),this.#t.groups.length===0&&this.#I(l,n),this.#D(l,t);let c=this.#z(l,n);this.#v=ne(r?.values??[]);
for(let p of this.#t.groups)p.open||this.#O(l,p,n);let d=[this.#o,o,this.#a];t.nodes.forEach((p,m)=>{d.includes(m)||this.#A(l,m,n)});for(let p of new Set(d))p!==
null&&this.#A(l,p,n);c&&this.#h()}#E(t,n){let r=this.#f(t),o=this.#f(n),i=Math.hypot(o.x-r.x,o.y-r.y)||1,s=Math.min(4,this.#r/4),[a,l]=[(o.x-r.x)/i,(o.y-r.y)/i],
[c,d]=[this.#x(t)+1,this.#x(n)+1];return[{x:r.x+a*c-l*s,y:r.y+l*c+a*s},{x:o.x-a*d-l*s,y:o.y-l*d+a*s}]}#T(t,[n,r]){t.moveTo(n.x,n.y),t.lineTo(r.x,r.y)}#F(t){let{
node:n,run:r}=this.store.state;if(n!==null){t.strokeStyle=N().faint,t.lineWidth=2,t.beginPath();for(let[o,i]of r.edges)(o===n||i===n)&&this.#T(t,[this.#f(o),this.#f(
i)]);t.stroke()}}#R(t,n){let{playing:r,moment:o}=this.store.state,i=r?this.player.spanAt(t,n):void 0;if(i){let[a,l,c,d]=i;return[c,d,l>a?(n-a)/(l-a):-1]}let s=o?.
nodes[t];return s?[s[0],s[1],-1]:[0,-1,-1]}#I(t,n){t.strokeStyle=ee(2),t.fillStyle=ee(2),t.lineWidth=2,this.store.state.run.nodes.forEach((r,o)=>{let[i,s]=this.#R(
o,n);if(i!==2||s<0)return;let[a,l]=this.#E(o,s);t.setLineDash([2,5]),t.beginPath(),this.#T(t,[a,l]),t.stroke(),t.setLineDash([]);let c=Math.atan2(l.y-a.y,l.x-a.
x),d=Math.min(8,this.#r*.6);t.beginPath(),t.moveTo(l.x,l.y);for(let p of[-.5,.5])t.lineTo(l.x-d*Math.cos(c+p),l.y-d*Math.sin(c+p));t.fill()})}#D(t,n){let r=this.
store.state.chain.at(-1),o=r===void 0?[]:de.get(r)??[],i=new Map(n.nodes.map((s,a)=>[s.id,a]));t.strokeStyle=N().accent,o.slice(-60).forEach((s,a,l)=>{let c=i.get(
s.source),d=i.get(s.destination);c===void 0||d===void 0||c===d||(t.globalAlpha=.15+.85*((a+1)/l.length)**3,t.lineWidth=3,t.beginPath(),this.#T(t,this.#E(c,d)),t.
stroke())}),t.globalAlpha=1}#z(t,n){let{playing:r,event:o}=this.store.state,i=Math.min(6,Math.max(1.2,this.#r*.3));if(r){let a=this.player.messagesAt(n);for(let[
,l,c,d,p,m]of a){let f=(n-p)/(m-p);f>0&&f<1&&this.#$(t,l,c,d,f,i)}return!1}let s=1-(performance.now()-this.#m.at)/ls;for(let[a,l,c,d,p,m,f]of this.#p)c<0||(a===
o&&this.#m.event===o&&s>0?this.#$(t,l,c,d,1-s**2,i*1.3):a>o&&(f??0)<=o&&this.#$(t,l,c,d,Math.min(.9,Math.max(.1,m>p?(n-p)/(m-p):.5)),i));return s>0}#$(t,n,r,o,i,s){
let[a,l]=this.#E(r,o),c=a.x+(l.x-a.x)*i,d=a.y+(l.y-a.y)*i,{kinds:p,background:m}=N();t.fillStyle=p[he(this.store.state.run,n)]??"",t.strokeStyle=m,t.lineWidth=1,
t.beginPath(),t.arc(c,d,s,0,2*Math.PI),t.fill(),t.stroke()}#L(t){let{colorMetric:n,moment:r}=this.store.state;if(!n)return;let o=t.map(l=>r?.values?.[l]).filter(
l=>l!=null);if(o.length===0)return null;let[i,s]=this.#v,a=o.reduce((l,c)=>l+c,0)/o.length;return s>i?(a-i)/(s-i):.5}#O(t,n,r){let{node:o}=this.store.state,i=this.#d(
n),s=this.#l;for(let l of[this.#a,o])l!==null&&n.members.includes(l)&&hn(t,i,s+2,l===o);let a=n.members.map(l=>this.#R(l,r)[0]);oo(t,i,s,a,this.#L(n.members))}#A(t,n,r){
let o=this.#u(n);if(o&&!o.open)return;let{moment:i,node:s,run:a}=this.store.state,l=this.#f(n),c=this.#x(n),d=n===s||n===this.#a;d&&hn(t,l,c,n===s);let p=this.#R(
n,r),m=this.#L([n]),f=ro(t,l,c,p,m),g=String(a.nodes[n]?.id??n),b=m===void 0&&p[2]>=0,h=N();c>=eo?to(t,l,c,g,f,b):(d||n===this.#o)&&fn(t,this.#w(l,c+16),g,h.text);
let v=this.#c[n],y=i?.nodes[n]?.[2];v&&y!==void 0&&fn(t,v,`step ${y}`,h.muted)}};var us=[["space","play or pause"],["\u2192  \u2190","next or previous event"],["shift \u2192  \u2190","next or previous round"],["home  end","go to the start or\
 end"],[",  .","slower, faster"],["+  \u2212  0","zoom in, zoom out, whole run"],["\u2191  \u2193","select a node"],["w","show the causal chain"],["f","fork the\
 run at this event"],["b","show the time breakdown"],["c","expand the charts"],["p","pin this event for comparison"],["m","bookmark this event"],["l","follow a \
live run"],["g","toggle node grouping"],["a","toggle messages in the timeline"],["/","enter a debugger command"],["esc","clear the selection"],["t","toggle dark\
 mode"]];function io({store:e,tour:t}){let{help:n}=L(e,"help");if(!n)return null;let r=()=>e.set({help:!1});return u(le,{label:"Help",close:r,children:[u("h2",{
children:"Using the viewer"}),u("p",{children:"Circles are nodes; they fill while they compute a gradient. Dots on edges are messages in flight. A dotted arrow \
points from a blocked node to the node whose work it is waiting for. A node that waits only for the network or a timer has another color and no arrow. The chart\
s plot metrics over the whole run; the timeline shows the highlighted range, with one lane per node."}),u("p",{children:"Drag on a chart to select a range. On t\
he timeline, drag to seek and scroll to zoom."}),u("dl",{class:"keys",children:us.map(([o,i])=>[u("dt",{children:u("kbd",{children:o})}),u("dd",{children:i})])}),
u("button",{type:"button",autofocus:!0,onClick:r,children:"Close"})," ",e.state.capabilities.tour&&u("button",{type:"button",onClick:t,children:"Take the tour"}),
" ",u("a",{class:"muted",href:"/licenses.txt",children:"Licenses"})]})}function so(){let e=document.getElementById("prompt");e.value="mark ",e.focus()}function ds({store:e,cursor:t,revision:n}){let{recording:r}=L(e,"recording"),[o,
i]=M([]);return $(()=>{C("command",{recording:r,event:0,line:"marks"}).then(s=>i(s.answer.marks)).catch(t.onError)},[r,n]),o.length===0?null:u("p",{class:"marks",
children:o.map(s=>u("button",{type:"button",title:`event ${s.event}`,onClick:()=>void t.go(`goto ${s.mark}`),children:s.mark}))})}async function ps(e,t){let n={
recording:e,event:0,line:t},{position:r,answer:o}=await C("command",n);return o.found?r:null}async function ms(e,t,n){let{recordings:r,recording:o}=e.state,[i,s]=n.
split(/\s+/),a=c=>`${c+1}: ${te(r,c)}`;if(i==="fork")return"Press f, or click Fork, to fork the run here.";if(i==="compare"){if(r.length===1)throw new Error("Th\
ere is no other branch.");return e.set({expanded:!0}),"The charts overlay all branches. Press c to shrink them again."}if(i!=="branch")return null;if(s===void 0)
return r.map((c,d)=>`${d===o?"*":" "} ${a(d)}`).join(`
`);let l=Number(s)-1;if(!r[l])throw new Error(`branch: expected a number from 1 to ${r.length}`);return await t(l),`branch ${a(l)}, at ${P(e.state.time)}`}var fs=4;
function ao({store:e,cursor:t,switchTo:n}){let[r,o]=M(0),[i,s]=M({text:"",isError:!1}),[a,l]=M([]),[c,d]=M(null),p=oe([]),m=oe(0),f=oe(null);$(()=>e.subscribe(v=>{
v.has("recording")&&(s({text:"",isError:!1}),d(null))}),[]);let g=async()=>{let v=f.current?.value.trim()??"";if(d(null),!v)return s({text:"",isError:!1});p.current.
push(v),m.current=0,l([]),s({text:"\u2026",isError:!1});try{let y=await ms(e,n,v);if(y!==null)return s({text:y,isError:!1});let{recording:_,event:x}=e.state,w=await t.
command(v);if(s({text:w?.text??"",isError:!1}),v.startsWith("mark")&&o(r+1),/^until\s/.test(v)&&x>t.start){let S=await ps(_,v);S!==null&&S<w.position&&d(S)}}catch(y){
s({text:y.message,isError:!0})}},b=async v=>{let{recording:y}=e.state,_=v.value,{words:x}=await C("words",{recording:y,line:_}),w=_.slice(0,Math.max(_.lastIndexOf(
" "),_.lastIndexOf("	"))+1),S=x[0]??"";for(let E of x)for(;!E.startsWith(S);)S=S.slice(0,-1);w.length+S.length>_.length&&(v.value=w+S+(x.length===1?" ":"")),l(x.
length>1?x:[])};return u("section",{class:"prompt",children:[u(ds,{store:e,cursor:t,revision:r}),u("label",{children:[u("span",{"aria-hidden":"true",children:"\u203A"}),
u("input",{ref:f,id:"prompt","aria-label":"Debugger command",placeholder:"until staleness > 4",spellcheck:!1,autocomplete:"off",onFocus:()=>e.set({playing:!1,following:!1}),
onKeyDown:v=>{let y=v.currentTarget;if(v.stopPropagation(),v.key==="Enter")g();else if(v.key==="Tab"&&y.value&&!v.shiftKey)b(y).catch(t.onError);else{if(v.key===
"Escape")return y.blur();if(v.key==="ArrowUp"||v.key==="ArrowDown"){let _=p.current;m.current=Math.min(_.length,Math.max(0,m.current+(v.key==="ArrowUp"?1:-1))),
y.value=_[_.length-m.current]??""}else return}v.preventDefault()}}),u("kbd",{children:"/"})]}),a.length>0&&u("p",{class:"completions",children:a.slice(0,60).join(
"  ")}),i.text&&u("pre",{class:i.isError?"error":i.text.trim().split(`
`).length>fs?"long":"",role:"status",tabIndex:-1,children:i.text}),c!==null&&u("p",{class:"earlier-match muted",children:["The run's first match is earlier:"," ",
u("button",{type:"button",class:"link",onClick:()=>void t.go(`goto ${c}`),children:["event ",c]})]})]})}function lo(e,t,n,r){let o=s=>{let{node:a,run:l}=e.state,c=_t(l),d=a===null?Math.min(s,0):c.indexOf(a)+s;e.set({node:c.at(d%c.length)??null})},i={" ":()=>n.toggle(),
ArrowRight:s=>void t.go(s?"step round":"step"),ArrowLeft:s=>void t.go(s?"back round":"back"),Home:()=>void t.go("goto start"),End:()=>void t.go("goto end"),",":()=>ze(
e,-1),".":()=>ze(e,1),"+":()=>t.zoom(.5),"=":()=>t.zoom(.5),"-":()=>t.zoom(2),0:()=>t.window([0,e.state.run.end]),ArrowDown:()=>o(1),ArrowUp:()=>o(-1),w:()=>void t.
why(),f:()=>e.set({forking:e.state.capabilities.fork}),b:()=>e.set({breakdown:!e.state.breakdown}),c:()=>e.set({expanded:!e.state.expanded}),p:()=>Zt(e),m:()=>so(),
l:()=>rt(e),g:()=>e.set({grouped:!e.state.grouped}),a:()=>e.set({arrows:!e.state.arrows}),t:()=>dt(),"/":()=>document.getElementById("prompt")?.focus(),"?":()=>e.
set({help:!e.state.help}),Escape:()=>{if(e.state.help||e.state.breakdown){e.set({help:!1,breakdown:!1});return}e.set({node:null,chain:[],error:""}),e.state.tour!==
null&&r()}};addEventListener("keydown",s=>{let a=s.target;if(s.ctrlKey||s.metaKey||s.altKey||a.closest("input, select, textarea")||s.key===" "&&a.closest("butto\
n"))return;let l=i[s.key];l&&(s.preventDefault(),l(s.shiftKey))})}function gn(e,t,n,r){let o=n==="width",{style:i}=document.body,s=()=>t.getBoundingClientRect()[n],a=d=>i.setProperty(r,`${d}px`),l=d=>o?d.clientX:d.clientY;e.tabIndex=
0,e.title="Drag to resize",e.setAttribute("role","separator"),e.setAttribute("aria-orientation",o?"vertical":"horizontal");let c=0;e.addEventListener("pointerdo\
wn",d=>{d.preventDefault(),e.setPointerCapture(d.pointerId),c=l(d)+s()}),e.addEventListener("pointermove",d=>{e.hasPointerCapture(d.pointerId)&&a(c-l(d))}),e.addEventListener(
"dblclick",()=>i.removeProperty(r)),e.addEventListener("keydown",d=>{let p=o?["ArrowLeft","ArrowRight"]:["ArrowUp","ArrowDown"];p.includes(d.key)&&(d.stopPropagation(),
a(s()+(d.key===p[0]?32:-32)))})}var hs=["recording","event","node","from","to"];function co(){let e=new URLSearchParams(location.hash.slice(1)),t={};for(let n of hs){let r=Number.parseInt(e.get(
n)??"",10);Number.isSafeInteger(r)&&(t[n]=r)}return t.metrics=e.getAll("metric"),t.colorMetric=e.get("colorMetric")??"",t}function gs({recording:e,event:t,node:n,
metrics:r,colorMetric:o,window:i}){let s=new URLSearchParams;e>0&&s.set("recording",String(e)),s.set("event",String(t)),n!==null&&s.set("node",String(n));for(let a of r)
s.append("metric",a);return o&&s.set("colorMetric",o),s.set("from",String(i[0])),s.set("to",String(i[1])),`#${s}`}function uo(e){let t;e.subscribe(()=>{clearTimeout(
t),t=setTimeout(()=>{e.state.playing||history.replaceState(null,"",gs(e.state))},250)})}function Pe({values:e,width:t,height:n,label:r,scale:o=1,signed:i=!1}){let s=oe(null);return $(()=>{let a=s.current?.getContext("2d");if(!a)return;let l=a.createImageData(
t,n),c=t*n,d=e.reduce((p,m)=>Math.max(p,Math.abs(m??0)),1e-30);for(let p=0;p<c;++p){let m=i?bs(Ie(.5+.5*(e[p]??0)/d)):[0,1,2].map(f=>e[e.length>=3*c?p+f*c:p]??0);
l.data.set([...m,255],4*p)}a.putImageData(l,0,0)},[e,t,n]),u("canvas",{ref:s,class:"pixels",role:"img","aria-label":r,title:r,width:t,height:n,style:{width:t*o,
height:n*o}})}function bs(e){return(e.match(/\d+/g)??[]).map(Number)}var vs=64,Ee={width:11,height:56};function ys({layer:e}){let t=Math.max(...e.histogram,1),n=e.histogram.length*Ee.width;return u("svg",{class:"histogram",viewBox:`\
0 0 ${n} ${Ee.height}`,role:"img","aria-label":`Histogram of ${e.name}`,children:e.histogram.map((r,o)=>{let i=r===0?0:1+(Ee.height-1)*(r/t);return u("rect",{x:o*
Ee.width,y:Ee.height-i,width:Ee.width-1,height:i,children:u("title",{children:r})})})})}function xs({layer:e}){let{values:t,shape:n}=e;if(!t)return null;let[r=1,
o=1,i=1,s=1]=n;if(n.length===4&&i*s>1){let a=i*s,l=Math.min(vs,r*o);return u("div",{class:"maps",children:Array.from({length:l},(c,d)=>u(Pe,{values:t.slice(d*a,
(d+1)*a),width:s,height:i,scale:Math.max(2,Math.floor(30/s)),label:`Kernel from channel ${d%o} to ${Math.floor(d/o)}`,signed:!0}))})}return n.length!==2||r*o<16?
null:u(Pe,{values:t,width:o,height:r,scale:Math.min(8,300/o),label:`${e.name}: one row per output`,signed:!0})}function po({layer:e}){return u("div",{class:"lay\
er",children:[u("p",{class:"muted",children:[e.name," \xB7 ",e.shape.join(" \xD7 "),e.no_numbers>0&&` \xB7 ${e.no_numbers} non-finite values`]}),u(ys,{layer:e}),
u("p",{class:"ends muted",children:[u("span",{children:z(e.min)}),u("span",{children:z(e.max)})]}),u(xs,{layer:e})]})}var _s=[["weights","parameters"],["grad","gradient"],["optimizer","optimizer"],["state","protocol state"],["buffers","buffers"]];async function ws(e,t,n,r){let[
o,i]=r.split(" ");if(o==="mean")return{of:"mean"};if(o==="node")return{to:{...mo(e,n),node:Number(i)}};if(o==="pinned"&&e.pinned)return{to:{...e.pinned,node:t}};
if(o==="run"){let s=Number(i),a=await C("moment",{recording:s,time:Math.floor(e.time)});return{to:{recording:s,event:a.event??0,node:t}}}return{}}var mo=({recording:e},t)=>({
recording:e,event:t});function ks({store:e,cursor:t,id:n}){let{result:r}=De(e,`when ${n}`),o=r?.answer.event;return o?u("p",{class:"muted",children:["Last updat\
ed when ",gt(e.state.run,o),","," ",u("button",{type:"button",class:"link",onClick:()=>void t.go(`goto ${o.sequence}`),children:["event ",o.sequence]})]}):null}
function fo({store:e,cursor:t,node:n}){let{run:r,recordings:o,recording:i,pinned:s,capabilities:a}=e.state,[l,c]=M("weights"),[d,p]=M(""),[m,f]=M(""),[g,b]=M(0);
$(()=>p(""),[i]);let{response:h,error:v}=mt(e,`${n} ${l} ${d} ${m} ${g}`,async(k,T)=>C("layers",{...mo(k,T),node:n,kind:l,layer:m,...await ws(k,n,T,d)})),y=()=>void C(
"command",{recording:i,event:0,line:"exact on"}).then(()=>b(g+1)).catch(t.onError),_=k=>e.set({metrics:[...new Set([V+k,...e.state.metrics])]}),x=h?.layers??[],
w=x.find(k=>k.name===m),S=k=>d?k.distance:k.shape.length===0?k.max:k.norm,E=Math.max(...x.map(k=>S(k)??0),1e-30),A=r.nodes[n]?.id??n;return u(F,{children:[u("di\
v",{class:"choice",children:[u("select",{"aria-label":"State",value:l,onChange:k=>c(k.currentTarget.value),children:_s.map(([k,T])=>u("option",{value:k,children:T}))}),
u("select",{"aria-label":"Compared with",value:d,onChange:k=>p(k.currentTarget.value),children:[u("option",{value:"",children:"norm"}),l==="weights"&&u("option",
{value:"mean",children:"distance to the mean"}),s&&u("option",{value:"pinned",children:"distance to the pinned event"}),o.map((k,T)=>T!==i&&u("option",{value:`r\
un ${T}`,children:["distance to ",te(o,T)]})),r.nodes.slice(0,500).map((k,T)=>T!==n&&u("option",{value:`node ${T}`,children:["distance to ",k.name]}))]})]}),v&&
u("p",{class:"muted",children:v}),a.exact&&(v||h&&!h.exact)&&u("p",{class:"muted",children:[h&&!v&&`Showing the snapshot at event ${h.event}. `,u("button",{type:"\
button",class:"link",onClick:y,children:"Re-execute for the exact state"})]}),l==="state"&&h&&x.length===0&&u("p",{class:"muted",children:"This node has no prot\
ocol state."}),x.length>0&&u("table",{children:u("tbody",{children:x.map(k=>u("tr",{"aria-current":k.name===m,children:[u("td",{children:u("button",{type:"butto\
n",class:"link",onClick:()=>f(k.name===m?"":k.name),children:k.name})}),u("td",{class:"number",children:z(S(k))}),u("td",{class:"bars",children:u("meter",{min:0,
max:E,value:S(k)??0,"aria-label":k.name})}),l==="state"&&u("td",{children:u("button",{type:"button",class:"link","aria-label":`Plot ${k.name} over time`,onClick:()=>_(
k.name),children:"plot"})})]}))})}),w&&u(po,{layer:w}),l==="weights"&&u(ks,{store:e,cursor:t,id:A})]})}function ho(e){return String(e).replace(" ","\u2423").replace(`
`,"\u21B5").replace("	","\u21E5")}function go({store:e,node:t}){let{response:n,error:r}=mt(e,String(t),({recording:a},l)=>C("predictions",{recording:a,event:l,node:t}));
if(r)return u("p",{class:"muted",children:r});if(!n)return u("p",{class:"muted",children:"Loading the data\u2026"});let[o=1,i=1]=n.shape.slice(-2),s=n.samples.filter(
a=>a.classes?.[0]?.[0]===a.target).length;return u(F,{children:[u("p",{class:"muted",children:[n.samples[0]?.classes&&`${s} of ${n.samples.length} test samples \
classified correctly. `,"These predictions use the node's own parameters, or the joined model if the task has parts. The test metrics may score another model, s\
uch as that of the last complete round."]}),u("ul",{class:"samples",children:n.samples.map(({pixels:a,context:l,target:c,classes:d,output:p})=>u("li",{class:d&&
d[0]?.[0]!==c?"wrong":"",children:[a&&u(Pe,{values:a,width:i,height:o,scale:Math.max(1,56/i),label:`True class: ${c}`}),l&&u("samp",{children:[l,u("mark",{children:ho(
c)})]}),d?d.map(([m,f])=>u("span",{"aria-current":m===c,children:[ho(m)," ",u("meter",{min:0,max:1,value:f})]})):`${z(p)} (target ${z(Number(c))})`]}))}),n.maps&&
u(F,{children:[u("p",{class:"muted",children:["Activations of ",n.maps.layer," for the first sample:"]}),u("div",{class:"maps",children:n.maps.maps.map((a,l)=>u(
Pe,{values:a,width:n.maps?.width??1,height:n.maps?.height??1,scale:Math.max(1,44/(n.maps?.width??1)),label:`Channel ${l}`}))})]})]})}var Ss=["Parameters","Predictions","Inbox","Links","Options"];function bo({store:e,cursor:t}){let{node:n,run:r,moment:o,capabilities:i}=L(e,"node","run","moment"),
[s,a]=M("Parameters"),l=Ss.filter(b=>b==="Predictions"?r.has_model&&i.predict:r.has_model||b!=="Parameters"),c=l.includes(s)?s:l[0];if(n===null)return null;let d=r.
nodes[n],p=o?.nodes[n];if(!d)return null;let[m,f]=p??[0,-1],g=wt(r,n);return u("section",{children:[u("div",{class:"title",children:[u("h2",{children:ft(d.name)}),
u("button",{type:"button",class:"plain","aria-label":"Close",onClick:()=>e.set({node:null}),children:"\xD7"})]}),u("p",{class:"muted",children:[ht(r,n,m,f)," \xB7 \
step"," ",p?.[2]??0," \xB7 ",p?.[3]??0," inbound"]}),g&&u("p",{class:"muted",children:["Computes ",g.toFixed(1)," times as long as the median ",d.role,"."]}),u(
"div",{role:"tablist",class:"tabs",children:l.map(b=>u("button",{type:"button",role:"tab","aria-selected":b===c,onClick:()=>a(b),children:b}))}),c==="Parameters"&&
u(fo,{store:e,cursor:t,node:n}),c==="Predictions"&&u(go,{store:e,node:n}),c==="Inbox"&&u(Ms,{store:e,id:d.id}),c==="Links"&&u(Cs,{store:e,node:n}),c==="Options"&&
u(Ts,{store:e,id:d.id})]})}function Ms({store:e,id:t}){let{result:n,error:r}=De(e,`show ${t} inbox`),o=n?.answer.inbox??[];return r?u("p",{class:"muted",children:r}):
n&&o.length===0?u("p",{class:"muted",children:"No pending messages."}):u("table",{children:u("tbody",{children:o.slice(0,50).map(i=>u("tr",{children:[u("td",{children:J(
i.kind)}),u("td",{children:i.source>=0&&i.source!==i.destination?`from ${i.source}`:"local"}),u("td",{class:"number",children:["at ",P(i.time)]})]}))})})}function Cs({
store:e,node:t}){let{run:n}=e.state,r=n.edges.filter(([o,i])=>o===t||i===t);return u("table",{children:[u("thead",{children:u("tr",{children:[u("th",{children:"\
edge"}),u("th",{class:"number",children:"messages"}),u("th",{class:"number",children:"sent"}),u("th",{class:"number",children:"mean latency"})]})}),u("tbody",{children:r.
slice(0,200).map(([o,i,s,a,l])=>u("tr",{children:[u("td",{children:u("button",{type:"button",class:"link",onClick:()=>e.set({node:o===t?i:o}),children:o===t?`to\
 ${n.nodes[i]?.id}`:`from ${n.nodes[o]?.id}`})}),u("td",{class:"number",children:s}),u("td",{class:"number",children:ke(a)}),u("td",{class:"number",children:P(l)})]}))})]})}
function Ts({store:e,id:t}){let{result:n,error:r}=De(e,`show ${t} options`);return u("pre",{children:n?.text??r})}var vo=4,yo=.5,Ps=3,Es=1500,Rs=6;function $s({spans:e,shades:t,causes:n},r){let o=new Map,i=(c,d,p)=>{let m=`${c} ${d}`;o.set(m,(o.get(m)??0)+p)};for(let[c,d,p,
m]of e??[])i(p,p===2?m:-1,d-c);[...t??""].forEach((c,d)=>{if(c==="-")return i(0,-1,1);if(c==="!")return i(3,-1,1);let p=(c.charCodeAt(0)-65)/25;i(1,-1,p),i(Number(
n?.[d]),-1,1-p)});let[s]=[...o].sort((c,d)=>d[1]-c[1]),[a=0,l=-1]=s?.[0].split(" ").map(Number)??[];return[r,r,a,l]}function Ns(e,t,n){let r=[],o=new Set(n?.messages.
map(([a])=>a)),i=new Map,s=[...e].sort((a,l)=>a[4]-l[4]);for(let[a,l,c,d,p,m,f]of s){if(c<0)continue;let g=`${c} ${d} ${l}`,b=x=>x>p,h=[...i.get(g)?.real.filter(
b)??[],m],v=i.get(g)?.drawn.filter(b)??[];if(i.set(g,{real:h,drawn:v}),!(n&&p<n.to?o.has(a):v.length<h.length))continue;let _=Math.max(m,p+t);v.push(_),r.push([
a,l,c,d,p,_,f])}return r}var Lt=class{constructor(t,n){this.store=t;this.cursor=n;this.#i=new B("traffic",r=>this.#o({traffic:r}),n.onError),this.#r=new B("lane\
s",r=>this.#o({lanes:r}),n.onError),t.subscribe(r=>{(r.has("run")||r.has("speed"))&&this.#p(),r.has("playing")&&t.state.playing&&this.#b()})}#e=[];#n=Number.NEGATIVE_INFINITY;#t={};#i;#r;#l=0;#s=0;toggle(){
let{playing:t,time:n,run:r}=this.store.state;!t&&n>=r.end&&this.cursor.scrub(0),this.store.set({playing:!t,following:!1,error:""})}messagesAt(t){return this.#c(
t)?.messages??[]}spanAt(t,n){let r=this.#c(n)?.spans.get(t);if(!r)return;let o=0,i=r.length;for(;o<i;){let s=o+i>>1;r[s][1]>n?i=s:o=s+1}return r[o]}#c(t){return this.#e.
find(n=>t>=n.from&&t<n.to)}#p(){this.#e=[],this.#t={},this.#n=Number.NEGATIVE_INFINITY}#b(){this.#p(),this.#l=performance.now(),requestAnimationFrame(this.#m)}#m=t=>{
let{playing:n,speed:r,run:o,window:i}=this.store.state;if(!n)return;let s=Math.min((t-this.#l)/1e3,.1);this.#l=t;let a=this.store.state.time;this.#a(a);let l=this.#e.
length===0?a:Math.min(a+s*r,o.end);t-this.#s>120||l===o.end?(this.#s=t,this.cursor.follow(l)):this.store.set({time:l});let c=Math.max(i[1]-i[0],r*Ps);l>i[1]-(i[1]-
i[0])/5&&i[1]<o.end&&this.cursor.window([l-c/5,l+c*4/5]),l>=o.end?this.store.set({playing:!1,following:o.state===1}):requestAnimationFrame(this.#m)};#a(t){let{recording:n,
speed:r}=this.store.state,o=this.#e.at(-1),i=o?o.to:Math.floor(t);if(this.#n===i||o&&o.to-t>r*vo/2)return;this.#n=i;let s=i+Math.max(2,Math.ceil(r*vo)),a=i-Math.
ceil(r*yo);this.#i.request({recording:n,from:a,to:s,limit:Es}),this.#r.request({recording:n,from:i,to:s,columns:600})}#o(t){this.#t={...this.#t,...t};let{traffic:n,
lanes:r}=this.#t;if(!n||!r||r.from!==this.#n||n.to!==r.to)return;let o=new Map,{speed:i,run:s}=this.store.state,a=i>Rs*$e(s);for(let l of r.lanes)a?o.set(l.node,
[$s(l,r.to)]):l.spans&&o.set(l.node,l.spans);this.#e=[...this.#e.slice(-1),{from:r.from,to:r.to,messages:Ns(n.events,i*yo,this.#e.at(-1)),spans:o}],this.#t={}}};var j=112,ie=28,ye=18,Ls=400,As=26;function xo(e,t,n){let r=N(),{run:o,window:i}=n,[s,a]=i;e.font=`11px ${r.font}`,e.textBaseline="middle",e.textAlign="center";
let l=vt(s,a,t.width-j);for(let{value:c,label:d}of l){if(c>o.end)continue;let p=t.x(c);e.strokeStyle=r.line,e.lineWidth=1,e.beginPath(),e.moveTo(p,ye+2),e.lineTo(
p,t.height),e.stroke();let m=d.length*ae/2;p-m<j||p+m>t.width||(e.fillStyle=r.muted,e.fillText(d,p,ye/2+1))}}function _o(e,t,n){let r=N(),{node:o,run:i}=n;e.textAlign=
"right",e.textBaseline="middle";for(let s of t.visible){e.font=`${s===o?600:400} 12px ${r.font}`,e.fillStyle=s===o?r.accent:r.muted;let a=O(i,s)+(wt(i,s)?" (slo\
w)":"");e.fillText(a,j-10,t.y(s),j-12)}}function wo(e,t,{lanes:n},r){if(t.laneHeight<As)return;let o=N();e.font=`10px ${o.font}`,e.fillStyle=o.muted,e.textAlign=
"center",e.textBaseline="bottom";for(let{node:i,spans:s}of n)for(let[a,l,c,d]of s??[]){if(d<0)continue;let p=c===2?`waits for ${O(r,d)}`:W[c],m=Math.max(t.x(a),
j),f=Math.min(t.x(l),t.width);e.measureText(p).width+8<f-m&&e.fillText(p,(m+f)/2,t.y(i)-4)}}function ko(e,t,n){let r=Math.max(6,t.laneHeight-6),{from:o,to:i,lanes:s}=n;
for(let{node:a,spans:l,shades:c,causes:d}of s){let p=t.y(a)-r/2;for(let[f,g,b]of l??[]){let h=t.x(f);e.fillStyle=ee(b);let v=b!==1&&b!==3,y=Math.max(t.x(g)-h-(b===
1?1:0),.75);e.fillRect(h,v?p+r*.35:p,y,v?r*.3:r)}if(!c)continue;let m=(i-o)/c.length;for(let f=0;f<c.length;++f){let g=c[f],b=t.x(o+f*m),h=t.x(o+(f+1)*m)-b+.5,v=g===
"-"||g==="!"?0:(g.charCodeAt(0)-65)/25;if(g==="-"){e.fillStyle=ee(0),e.fillRect(b,p+r*.35,h,r*.3);continue}e.fillStyle=ee(g==="!"?3:Number(d?.[f])),e.fillRect(b,
p,h,r),e.fillStyle=ee(1),e.fillRect(b,p+r*(1-v),h,r*v)}}}function So(e,t,n,r){let{whole:o,messages:i,events:s}=n,{arrows:a,node:l,run:c}=r,{kinds:d,text:p}=N(),
m=a&&i<=Ls;for(let[,f,g,b,h,v]of s){let y=t.x(v);m&&g>=0&&(e.globalAlpha=l===null||l===g||l===b?.55:.12,e.strokeStyle=d[he(c,f)]??"",e.lineWidth=1,e.beginPath(),
e.moveTo(t.x(h),t.y(g)),e.lineTo(y,t.y(b)),e.stroke()),o&&(e.globalAlpha=.8,e.fillStyle=g>=0?d[he(c,f)]??"":p,e.beginPath(),e.arc(y,t.y(b),g>=0?2.5:1.5,0,2*Math.
PI),e.fill())}e.globalAlpha=1}function Mo(e,t,n){let{chain:r,run:o}=n,i=r.at(-1);if(i===void 0)return;let s=new Map(o.nodes.map((d,p)=>[d.id,p])),a=d=>[t.x(d.time),
t.y(s.get(d.destination)??0)],{accent:l,background:c}=N();e.strokeStyle=l,e.lineWidth=2.5,e.lineJoin="round",e.beginPath();for(let d of de.get(i)??[])e.lineTo(...a(
d));e.stroke(),e.lineWidth=1;for(let d of(de.get(i)??[]).slice(-60))e.beginPath(),e.arc(...a(d),4,0,2*Math.PI),e.fillStyle=l,e.fill(),e.strokeStyle=c,e.stroke()}var Fs=13,Is=32,Ds=4e3,zs=6,At=class{constructor(t,n,r,o){this.container=t;this.tip=n;this.store=r;this.cursor=o;this.#s=document.createElement("div"),this.#s.className=
"spacer";let i=r.redraw(["run","revision","event","time","window","node","chain","hover","arrows"],()=>this.#d());this.#e=new be(t,()=>{this.#_(),this.#b(),this.#d()}),
t.append(this.#s),this.#i=new B("lanes",s=>{this.#n=s,i()},o.onError),this.#r=new B("traffic",s=>{this.#t=s,i()},o.onError),r.subscribe(s=>{(s.has("run")||s.has(
"revision"))&&this.#m(),s.has("run")&&(this.#n=null,this.#t=null,this.container.scrollTop=0),(s.has("window")||s.has("run")||s.has("revision"))&&this.#_(),s.has(
"node")&&this.#b()}),t.addEventListener("scroll",()=>this.#_()),this.#m(),this.#x()}#e;#n=null;#t=null;#i;#r;#l=null;#s;#c=[];#p=[];#b(){let{node:t}=this.store.
state;if(t===null)return;let n=(this.#p[t]??0)*this.#o,r=this.#e.height-ie-this.#o;(n<this.container.scrollTop||n>this.container.scrollTop+r)&&(this.container.scrollTop=
n-r/2)}#m(){this.#c=_t(this.store.state.run);for(let[t,n]of this.#c.entries())this.#p[n]=t;this.container.style.setProperty("--lanes",String(this.#a))}get#a(){return this.
store.state.run.nodes.length}get#o(){let t=(this.#e.height-ie-2)/Math.max(this.#a,1);return Math.min(Is,Math.max(Fs,t))}get#v(){return Math.floor(this.container.
scrollTop/this.#o)}get#h(){let t=Math.ceil(this.#e.height/this.#o)+1;return this.#c.slice(this.#v,this.#v+t)}#_(){let{recording:t,window:n}=this.store.state,[r,
o]=n,i=Math.min(4e3,Math.max(1,Math.floor((this.#e.width-j)/2)));this.#s.style.height=`${Math.max(0,this.#o*this.#a+ie-this.#e.height)}px`,this.#i.request({recording:t,
from:r,to:o,nodes:this.#h,columns:i}),this.#r.request({recording:t,from:r,to:o,limit:Ds})}#g(t){let[n,r]=this.store.state.window;return j+(t-n)/(r-n)*(this.#e.width-
j)}#u(t){let[n,r]=this.store.state.window;return n+(t-j)/(this.#e.width-j)*(r-n)}#y(t){let n=this.#p[t]??-1;return ie+(n-this.#v+.5)*this.#o}#S(){return{width:this.#e.
width,height:this.#e.height,laneHeight:this.#o,visible:this.#h,x:t=>this.#g(t),y:t=>this.#y(t)}}#d(){let t=this.#e.clear(),{width:n,height:r}=this.#e,{time:o,hover:i,
run:s,recordings:a,recording:l}=this.store.state,c=N();t.save(),t.beginPath(),t.rect(j,0,n-j,r),t.clip();let d=this.#S(),{state:p}=this.store;xo(t,d,p),this.#n&&
ko(t,d,this.#n),this.#t&&So(t,d,this.#t,p),this.#n&&wo(t,d,this.#n,s),Mo(t,d,p);let m=Math.min(r,ie+this.#o*s.nodes.length),f=a[l]?.fork;t.setLineDash([4,3]),f&&
this.#w(t,f.time,c.text,m),t.setLineDash([]),i!==null&&this.#w(t,i,c.faint,m),this.#w(t,o,c.accent,m),t.fillStyle=c.accent,t.beginPath();let g=this.#g(o);t.moveTo(
g-5,ye),t.lineTo(g+5,ye),t.lineTo(g,ye+8),t.fill(),t.restore(),_o(t,d,p)}#w(t,n,r,o){t.strokeStyle=r,t.lineWidth=1.5,t.beginPath(),t.moveTo(this.#g(n),ye),t.lineTo(
this.#g(n),o),t.stroke()}#f(t,n){if(!this.#t?.whole)return null;let r=null,o=zs;for(let i of this.#t.events){let s=Math.abs(this.#g(i[5])-t);s<=o&&Math.abs(this.#y(
i[3])-n)<this.#o/2&&([r,o]=[i,s])}return r}#x(){let t=this.#e.canvas,n=!1;t.addEventListener("pointerdown",o=>{if(o.button!==0)return;if(o.offsetX<j){let s=this.#M(
o.offsetY);this.store.set({node:s===this.store.state.node?null:s});return}t.setPointerCapture(o.pointerId),n=!0,this.store.set({playing:!1});let i=this.#f(o.offsetX,
o.offsetY);i?this.cursor.visit(i[0]).catch(this.cursor.onError):this.cursor.scrub(this.#u(o.offsetX))}),t.addEventListener("pointermove",o=>{this.#l={x:o.offsetX,
y:o.offsetY},n&&o.movementX!==0&&this.cursor.scrub(this.#u(o.offsetX)),this.store.set({hover:o.offsetX<j?null:this.#u(o.offsetX)}),this.#C(o)});let r=()=>{n=!1};
t.addEventListener("pointerup",r),t.addEventListener("pointercancel",r),t.addEventListener("pointerleave",()=>{this.#l=null,this.tip.hidden=!0,this.store.set({hover:null})}),
t.addEventListener("dblclick",()=>this.cursor.window([0,this.store.state.run.end])),t.addEventListener("wheel",o=>this.#P(o),{passive:!1})}#P(t){let n=this.#o*this.#a+
ie>this.#e.height+1,[r,o]=this.store.state.window;if(Math.abs(t.deltaX)>Math.abs(t.deltaY)||t.shiftKey){let i=(t.deltaX||t.deltaY)/this.#e.width*(o-r);this.cursor.
window([r+i,o+i])}else{if(n&&!t.ctrlKey&&!t.metaKey&&!t.altKey)return;this.cursor.zoom(Math.exp(t.deltaY/400),this.#u(t.offsetX))}t.preventDefault()}#M(t){let n=this.#v+
Math.floor((t-ie)/this.#o);return t>ie?this.#c[n]??null:null}#C(t){let n=this.#l&&t.offsetX>j?this.#k(t.offsetX,t.offsetY):"";this.tip.hidden=n==="",this.tip.textContent=
n;let r=Math.min(t.clientX+14,innerWidth-this.tip.offsetWidth-8);this.tip.style.transform=`translate(${r}px, ${t.clientY-this.tip.offsetHeight-12}px)`}#k(t,n){let{
run:r}=this.store.state,o=this.#f(t,n);if(o){let[g,b,h,v,y,_]=o,x=h>=0?` from ${O(r,h)}, latency ${P(_-y)}`:"";return`#${g} ${J(r.kinds[b]??"")}${x} \u2192 ${O(
r,v)}`}let i=this.#M(n),s=this.#u(t),l=this.#n?.lanes.find(g=>g.node===i)?.spans?.find(([g,b])=>s>=g&&s<b);if(!l||i===null)return"";let[c,d,p,m]=l,f=ht(r,i,p,m);
return`${O(r,i)}: ${f}, ${P(d-c)}`}};var bn=[{title:"Four nodes train one model",text:"Each circle is a node. It fills while the node computes a gradient. The dots are messages: parameters in fligh\
t to a neighbor.",selector:".graph",onEnter:({store:e,player:t})=>{e.set({node:null,chain:[],speed:$e(e.state.run)}),e.state.playing||t.toggle()}},{title:"Strag\
glers",text:"Node 2 is slow. Its neighbors block until its parameters arrive. A dotted arrow points from each blocked node to the node it is waiting for.",selector:"\
.graph",onEnter:({cursor:e})=>e.go("goto 24ms")},{title:"Timeline",text:"Each node has a lane: blue is compute time, yellow is waiting for another node, and gre\
en is latency. Drag to seek, scroll to zoom, or click an event to jump to it.",selector:".timeline",onEnter:({cursor:e,store:t})=>e.window([0,Math.min(t.state.run.
end,12*t.state.run.pace)])},{title:"Causal chain",text:"Every event records its cause. Follow the chain backward to find the nodes that delayed this event.",selector:"\
.aside",onEnter:async({cursor:e})=>{await e.go("goto 100ms"),await e.why()}},{title:"Node inspector",text:"Click a node to inspect its parameters by layer, its \
pending messages, and its predictions on test images.",selector:".aside",onEnter:({store:e})=>e.set({chain:[],node:2})},{title:"Metrics",text:"The charts plot a\
ny recorded metrics over the whole run. Drag to select the range that the timeline shows.",selector:".charts",onEnter:({store:e})=>e.set({node:null})},{title:"F\
orking",text:"Press f to branch the run at the current event with new settings, such as a slower link or a node crash. The charts overlay both runs. Press ? for\
 all shortcuts.",selector:".aside"}];function Co({store:e,cursor:t,player:n,end:r}){let{tour:o}=L(e,"tour"),i=o===null?void 0:bn[o];if($(()=>{if(!i)return;ct("t\
oured","yes"),i.onEnter?.({store:e,cursor:t,player:n});let a=document.querySelector(i.selector);return a?.classList.add("tour-target"),()=>a?.classList.remove("\
tour-target")},[o]),o===null||!i)return null;let s=o===bn.length-1;return u("section",{class:`tour ${i.selector===".aside"?"":"right"}`,role:"dialog","aria-labe\
l":"Tour","aria-live":"polite",children:[u("p",{class:"muted",children:[o+1," of ",bn.length]}),u("h2",{children:i.title}),u("p",{children:i.text}),u("p",{children:[
o>0&&u("button",{type:"button",onClick:()=>e.set({tour:o-1}),children:"Back"})," ",u("button",{type:"button",class:"play",onClick:()=>s?r():e.set({tour:o+1}),children:s?
"Done":"Next"})," ",!s&&u("button",{type:"button",class:"plain",onClick:r,children:"Skip"})]})]})}var Os=250;function To(e,t,n){let r=e.state===1,o=p=>r||e.metrics.includes(p??"")?p:void 0,i=[...new Set(n.metrics)].filter(p=>o(p)||p.startsWith(V)),{window:s,
speed:a}=Ne(e),{from:l,to:c}=n,d=l!==void 0&&c!==void 0&&c>l;return{recording:t,run:e,following:r&&n.event===void 0,grouped:e.nodes.length>Os,event:Math.min(Math.
max(n.event??0,e.first-1),e.first+e.events-1),time:0,playing:!1,speed:a,window:d?[l,c]:s,node:n.node!==void 0&&n.node>=0&&n.node<e.nodes.length?n.node:null,chain:[],
metrics:i.length>0?i:Le(e),colorMetric:o(n.colorMetric)??"",moment:null,error:""}}function Po({window:e,node:t,metrics:n,colorMetric:r}){let[o,i]=e;return{from:o,
to:i,metrics:n,colorMetric:r,...t===null?{}:{node:t}}}function Hs({recordings:e,recording:t},n){let[r,o]=[e[t]?.fork,e[n]?.fork];return r?.parent===n?r.event:o?.
parent===t?o.event:r&&r.parent!==null&&r.parent===o?.parent?Math.min(r.event,o.event):0}function G(e,t,n="div"){let r=document.createElement(n);return r.className=
e,t.append(r),r}async function Ws(){Yn();let e=co(),t=()=>C("recordings",{}),{recordings:n,can:r}=await t(),o=Math.min(Math.max(e.recording??0,0),n.length-1),i=await C(
"run",{recording:o}),s=new tt({recordings:n,capabilities:r,revision:0,hover:null,arrows:!0,edges:"bytes",pinned:null,expanded:!1,help:!1,breakdown:!1,forking:!1,
tour:null,...To(i,o,e)}),a=new Mt(s),l=new Lt(s,a),c=new nt(s,a),d=async(H,X={})=>{try{s.set({playing:!1});let Z=await C("run",{recording:H});s.set({recordings:(await t()).
recordings,...To(Z,H,X)}),a.refresh()}catch(Z){a.onError(Z)}},p=async H=>{let{state:X}=s,Z=X.event<=Hs(X,H);await d(H,{...Po(X),...Z?{event:X.event}:{}}),s.state.
recording===H&&(s.set({speed:X.speed,following:!1}),Z?s.set({time:X.time}):a.scrub(X.time))},m=null,f=async()=>{s.set({help:!1,playing:!1,expanded:!1});try{let{
recording:H}=await C("tour",{});m=s.state.recording,await d(H),s.set({tour:0})}catch(H){a.onError(H)}},g=()=>{s.set({tour:null,playing:!1}),m!==null&&d(m),m=null},
b=document.body,h=()=>{document.title=`${s.state.run.name} \u2013 CaPS`};h(),s.subscribe(h);let v=G("top",b),y=G("stage",b,"main"),_=G("network",y),x=G("legend-\
container",_),w=G("graph",_),S=G("splitter",y),E=G("charts",y),A=G("aside",y,"aside"),k=G("splitter",b),T=G("middle",b),K=G("timeline",b),xe=G("tip",b),Be=G("he\
lp",b);xe.hidden=!0,gn(S,E,"width","--charts-width"),gn(k,K,"height","--timeline-height"),s.subscribe(()=>b.classList.toggle("expanded",s.state.expanded));let Ve=r.
tour&&Ae("toured")===void 0;if(me(u(pr,{store:s,open:H=>void p(H),tour:Ve?()=>void f():null}),v),me(u(fr,{store:s}),x),me(u(mr,{store:s,cursor:a,player:l}),T),me(
u(Nr,{store:s,cursor:a}),E),me(u(F,{children:[u(io,{store:s,tour:()=>void f()}),u(br,{store:s}),u(Ir,{store:s,open:async(H,X)=>{let{speed:Z}=s.state;await d(H,Po(
s.state)),s.set({speed:Z}),await c.seekWhenAvailable(X)}}),u(Co,{store:s,cursor:a,player:l,end:g})]}),Be),me(u(F,{children:[u("div",{class:"cards",children:[u(bo,
{store:s,cursor:a}),u(Lr,{store:s,cursor:a})]}),u(ao,{store:s,cursor:a,switchTo:p})]}),A),new Nt(w,s,a,l),new At(K,xe,s,a),lo(s,a,l,g),uo(s),i.events!==0){if(a.
refresh(),i.name==="tour"&&Ae("toured")===void 0)return s.set({tour:0});e.event!==void 0&&await a.go(e.event<i.first?"goto start":`goto ${e.event}`)}}Ws().catch(
e=>{G("failed",document.body,"p").textContent=e.message});})();
